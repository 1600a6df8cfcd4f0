# Shell functions that stand in for a Kubernetes node. They run in private network, mount and PID namespaces.
# Every pod gets a network namespace, a read-only root directory and its volumes. $WORLD/hosts stands in for the cluster's DNS.

create_node() {
  mount -t tmpfs tmpfs /run &&
    ip link set lo up && ip link add pods type bridge && ip address add 10.244.0.1/24 dev pods && ip link set pods up
}

# create_pod NAME ADDRESS OWNER VOLUME...: each volume is the path of a directory that exists under $WORLD/NAME.
create_pod() {
  local name=$1 address=$2 owner=$3 root=$WORLD/$1 link=pod${2##*.} path
  shift 3
  ip netns add "$name" && ip link add "$link" type veth peer name eth0 netns "$name" && ip link set "$link" master pods up &&
    ip -n "$name" address add "$address/24" dev eth0 && ip -n "$name" link set eth0 up && ip -n "$name" link set lo up || return
  mkdir -p "$root"/{opt/reeve,opt/bin,etc,app} && touch "$root"/{opt/bin/node,etc/hosts} &&
    ln -s /opt/reeve/bin/reeve.js "$root/opt/bin/reeve" && mount --bind "$root" "$root" || return
  for path in /bin /lib /lib64 /usr /dev /proc; do
    if [ -e "$path" ]; then mkdir "$root$path" && mount --rbind "$path" "$root$path" || return; fi
  done
  mount --bind "$CHECKOUT" "$root/opt/reeve" && mount --bind "$NODE" "$root/opt/bin/node" &&
    mount --bind "$WORLD/hosts" "$root/etc/hosts" && mount --bind "$WORLD/app" "$root/app" || return
  for path in "$@"; do chown -R "$owner" "$root$path" && mount --bind "$root$path" "$root$path" || return; done
  mount -o remount,bind,ro "$root"
}

# in_pod NAME OWNER VARIABLE=VALUE... COMMAND...: replaces the calling shell, so run it in a subshell.
in_pod() {
  local name=$1 owner=$2
  shift 2
  exec ip netns exec "$name" chroot --userspec="$owner" --groups= "$WORLD/$name" env -i PATH=/opt/bin:/usr/bin:/bin "$@"
}
