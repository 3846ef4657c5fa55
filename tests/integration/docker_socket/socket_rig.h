// Options for nodes that run containers, and an image for those containers.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "image_builder.h"
#include "support/test_cluster.h"

namespace swarm::test {

// `executor` is "docker" or "oci".
inline NodeOptions ContainerNode(const std::string& executor, Host host) {
  NodeOptions options{.host = host, .engine = executor == "docker"};
  if (!options.engine) {
    options.executor =
        R"({use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: "$FOLDER/run"})";
  }
  return options;
}

// Gives the cluster the image tool:1, whose shell has all programs of busybox.
inline void LoadToolImage(const TestNode& manager) {
  using images::test::TarEntry;
  const std::string layer = images::test::Tar({{"bin", "", TarEntry::kFolder},
                                               {"bin/busybox", ReadText("/bin/busybox")},
                                               {"bin/sh", "busybox", TarEntry::kSymbolicLink},
                                               {"bin/sleep", "busybox", TarEntry::kSymbolicLink},
                                               {"tmp", "", TarEntry::kFolder, 01777}});
  const std::string file = manager.folder() / "image.tar";
  WriteText(file,
            images::test::DockerArchive({images::test::BuildImage(
                {.name = "tool:1", .layers = {layer}, .config = R"({"Env":["PATH=/bin"]})"})}));
  manager.GoodCtl({"image", "load", file});
}

}  // namespace swarm::test
