#!/usr/bin/python3
"""Deploys the Traefik stack of the page on domains, with pebble as its CA. Needs tools/fetch/traefik."""
import json
import re
import subprocess
import sys
from pathlib import Path

import yaml
from gateway_rig import DIRECTORY, GatewayRig, service
from namespace_cluster import main

ROOT = Path(__file__).resolve().parents[4]
SHOP = "shop.example.com"
WHERE = subprocess.run([ROOT / "tools/fetch/traefik", "--where"], capture_output=True, text=True)


class TraefikHttpsTest(GatewayRig):
    def test_the_documented_stack(self):
        self.make_cluster(2)
        self.start_pebble(3600, {SHOP: "10.77.0.2"})
        page = (ROOT / "docs/reference/domains.md").read_text()
        stack = yaml.safe_load(re.findall(r"```yaml\n(.*?)```", page, re.S)[-1])
        # No registry has the images, so the programs are mounted.
        traefik, web = stack["services"]["traefik"], stack["services"]["web"]
        traefik["image"] = "box:1"
        traefik["command"] = ["/traefik", *traefik["command"], "--global.checknewversion=false",
                              f"--certificatesresolvers.acme.acme.caserver={DIRECTORY}"]
        traefik["environment"] = {"LEGO_CA_CERTIFICATES": "/pebble.pem"}
        traefik["volumes"] += ["/usr:/usr:ro", f"{WHERE.stdout.strip()}/traefik:/traefik:ro",
                               f"{self.home}/pebble.pem:/pebble.pem:ro"]
        web.update(service("shop", None), deploy=web["deploy"])
        Path("compose.yaml").write_text(json.dumps(stack))
        self.ctl("stack", "deploy", "shop", "--wait", "--resolve-image", "never")
        self.await_name("shop", SHOP, "acme.pem")


if __name__ == "__main__":
    if WHERE.returncode != 0:
        print("skipped:", WHERE.stderr)
        sys.exit(77)
    main("pebble")
