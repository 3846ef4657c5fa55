"""What an operator does. The faults of the round happen, and are healed, at the `yield`."""
import contextlib
import time

ALL = []


def change(function):
    ALL.append(contextlib.contextmanager(function))
    return ALL[-1]


@change
def new_secret(cluster, shop, dice):
    shop.secret_version += 1
    shop.deploy()
    yield


@change
def scale(cluster, shop, dice):
    shop.replicas = dice.randint(2, 6)
    cluster.must(f"service scale shop_web={shop.replicas}")
    yield


@change
def update(cluster, shop, dice):
    cluster.must("service update --force shop_" + dice.choice(["web", "db", "probe"]))
    yield


@change
def rollback(cluster, shop, dice):
    cluster.must(f"service update shop_web --env-add X={dice.random()}")
    time.sleep(dice.uniform(0, 3))
    cluster.must("service rollback shop_web", done="previous spec")
    yield


@change
def redeploy(cluster, shop, dice):
    shop.remove()
    shop.deploy()
    yield


@change
def drain(cluster, shop, dice):
    node = dice.choice(cluster.nodes)
    cluster.must("node drain " + node.name)
    yield
    cluster.must("node activate " + node.name)


@change
def rotate_root(cluster, shop, dice):
    cluster.must("cluster update --rotate-ca")
    yield


@change
def promote(cluster, shop, dice):
    new, old = cluster.worker(), dice.choice(cluster.managers)
    cluster.must("node promote " + new.name)
    yield
    cluster.managers.remove(old)
    cluster.managers.append(new)
    cluster.must("node demote " + old.name)


@change
def demote(cluster, shop, dice):
    node = dice.choice(cluster.managers)
    with cluster.avoiding(node):
        cluster.must("node demote " + node.name)
        yield
        cluster.must("node promote " + node.name)


@change
def rejoin(cluster, shop, dice):
    cluster.rejoin(dice.choice(cluster.nodes))
    yield
