# A machine of its own for each hospital: a network namespace with its own loopback and address, all on one switch, and
# names as a DNS would give them. Private to whoever runs this, and gone at the end of its standard input.
# Run: unshare --user --map-root-user --net --mount sh machines.sh <file with the names> <how many>
set -e
mount --bind "$1" /etc/hosts
ip link add switch type bridge
ip link set switch up
exec 3<&0
for n in $(seq "$2"); do
  unshare --net cat <&3 &
  machine=$!
  while [ "$(readlink /proc/$machine/ns/net)" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.02; done
  ip link add "port$n" type veth peer name eth0 netns "$machine"
  ip link set "port$n" master switch up
  nsenter --target "$machine" --net sh -c "ip link set lo up; ip address add 10.77.0.$n/24 dev eth0; ip link set eth0 up"
  echo "$machine"
done
wait
