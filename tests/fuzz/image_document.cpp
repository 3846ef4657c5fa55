#include "clients.h"
#include "formats.h"
#include "registry/reference.h"
#include "swarm/check.h"

namespace swarm::fuzz {

void ImageDocument(std::string_view input) {
  if (const auto manifest = images::ParseManifest(input); manifest.ok()) {
    for (const auto* list : {&manifest->manifests, &manifest->layers}) {
      for (const images::Descriptor& entry : *list) {
        SWARM_CHECK(registry::IsDigest(entry.digest),
                    "only a digest may become the name of a file");
      }
    }
    (void)images::ChooseManifest(manifest->manifests, {"linux", "arm", "v7"});
    SWARM_CHECK(
        manifest->is_index ||
            images::ParseManifest(images::WriteManifest(manifest->config, manifest->layers)).ok(),
        "a manifest that was written can be read");
  }
  if (const auto saved = images::ParseSavedImages(input); saved.ok() && !saved->empty()) {
    const auto again = images::ParseSavedImages(images::WriteSavedImage(saved->front()));
    SWARM_CHECK(again.ok() && again->front().layers == saved->front().layers,
                "a list that was written means the same");
  }
  (void)images::ParseConfiguration(input);
  (void)images::ParsePlatform(input);
}

std::vector<std::string> ImageDocumentSeeds() {
  const std::string digest = '"' + registry::DigestOf("") + '"';
  const std::string blob = R"("size":2,"digest":)" + digest;
  return {
      R"({"schemaVersion":2,"config":{)" + blob +
          R"(},"layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar",)" + blob + "}]}",
      R"({"schemaVersion":2,"manifests":[{)" + blob +
          R"(,"platform":{"os":"linux","architecture":"arm","variant":"v6"},)"
          R"("annotations":{"org.opencontainers.image.ref.name":"a:1"}}]})",
      R"({"config":{"Cmd":"a","Env":["A=1"],"Volumes":{"/v":{}},"Labels":{"a":null},)"
      R"("Healthcheck":{"Test":["NONE"],"Interval":9223372036854775807,"Retries":-1}},)"
      R"("rootfs":{"diff_ids":[)" +
          digest + "]}}",
      R"([{"Config":"c.json","RepoTags":["a:1"],"Layers":["1/layer.tar"]}])",
      "linux/arm/v7",
  };
}

}  // namespace swarm::fuzz
