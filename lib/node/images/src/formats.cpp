#include "formats.h"

#include <sys/utsname.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "registry/reference.h"

namespace swarm::images {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kMostIndexEntries = 1000;
constexpr std::uint64_t kLargestBlob = std::uint64_t{1} << 40;
constexpr const char* kOciConfig = "application/vnd.oci.image.config.v1+json";

Status Malformed(const std::string& why) { return {Code::kInvalidArgument, why}; }

Status ParseJson(std::string_view text, Json& out) {
  if (text.size() > kLargestDocument) return Malformed("it is larger than 4 MiB");
  std::string why;
  out = base::ParseJson(text, &why);
  return out.is_discarded() ? Malformed("it is not valid JSON: " + why) : Status::Ok();
}

// Reads fields without exceptions. An absent or null field is empty. A field of the wrong type is
// recorded as an error.
class FieldReader {
 public:
  const Json& Object(const Json& parent, const char* key) {
    return Get(parent, key, &Json::is_object);
  }
  const Json& Array(const Json& parent, const char* key) {
    return Get(parent, key, &Json::is_array);
  }
  std::string Text(const Json& parent, const char* key) {
    const Json& value = Get(parent, key, &Json::is_string);
    return value.is_null() ? "" : value.get<std::string>();
  }
  std::int64_t Number(const Json& parent, const char* key) {
    const Json& value = Get(parent, key, &Json::is_number_integer);
    return value.is_null() ? 0 : value.get<std::int64_t>();
  }
  // Docker also accepts a single string in place of a list.
  std::vector<std::string> Texts(const Json& parent, const char* key) {
    if (At(parent, key).is_string()) return {Text(parent, key)};
    std::vector<std::string> out;
    for (const Json& item : Array(parent, key)) {
      if (item.is_string())
        out.push_back(item.get<std::string>());
      else
        Refuse(key);
    }
    return out;
  }
  void Refuse(const char* key) {
    if (status_.ok()) status_ = Malformed("its field " + Printable(key) + " has a wrong value");
  }
  const Status& status() const { return status_; }

 private:
  static const Json& Null() {
    static const Json kNull;
    return kNull;
  }
  // Go's JSON decoder ignores the case of keys, so images spell them in any case.
  static const Json& At(const Json& parent, const char* key) {
    if (!parent.is_object()) return Null();
    auto found = parent.find(key);
    for (auto other = parent.begin(); found == parent.end() && other != parent.end(); ++other) {
      if (base::EqualsIgnoreCase(other.key(), key)) found = other;
    }
    return found == parent.end() ? Null() : *found;
  }
  const Json& Get(const Json& parent, const char* key, bool (Json::*fits)() const noexcept) {
    const Json& value = At(parent, key);
    if ((value.*fits)()) return value;
    if (!value.is_null()) Refuse(key);
    return Null();
  }

  Status status_;
};

// Kernels and image builders have several names for one architecture.
Platform Normalized(Platform platform) {
  static const std::map<std::string, std::pair<const char*, const char*>> kAliases = {
      {"x86_64", {"amd64", ""}}, {"x86-64", {"amd64", ""}},   {"aarch64", {"arm64", ""}},
      {"i386", {"386", ""}},     {"i686", {"386", ""}},       {"armv8l", {"arm", "v8"}},
      {"armv7l", {"arm", "v7"}}, {"armhf", {"arm", "v7"}},    {"armv6l", {"arm", "v6"}},
      {"armel", {"arm", "v6"}},  {"armv5tel", {"arm", "v5"}}, {"loongarch64", {"loong64", ""}}};
  if (const auto alias = kAliases.find(platform.architecture); alias != kAliases.end()) {
    platform.architecture = alias->second.first;
    if (platform.variant.empty()) platform.variant = alias->second.second;
  }
  return platform;
}

// Returns the number in the variant, such as 7 for "v7".
int LevelOf(const Platform& platform) {
  const std::size_t digit = platform.variant.find_first_of("0123456789");
  if (digit != std::string::npos) return platform.variant[digit] - '0';
  return platform.architecture == "arm64" ? 8 : platform.architecture == "arm" ? 7 : 1;
}

Platform ReadPlatform(FieldReader& read, const Json& from) {
  return Normalized(
      {read.Text(from, "os"), read.Text(from, "architecture"), read.Text(from, "variant")});
}

Descriptor ReadDescriptor(FieldReader& read, const Json& from) {
  Descriptor out{read.Text(from, "digest"), static_cast<std::uint64_t>(read.Number(from, "size")),
                 read.Text(from, "mediaType"), ReadPlatform(read, read.Object(from, "platform"))};
  if (!registry::IsDigest(out.digest)) read.Refuse("digest");
  if (out.size > kLargestBlob) read.Refuse("size");
  const Json& annotations = read.Object(from, "annotations");
  out.name = read.Text(annotations, "io.containerd.image.name");
  // Most tools write only a tag here, and some a whole name.
  const std::string reference = read.Text(annotations, "org.opencontainers.image.ref.name");
  if (out.name.empty() && reference.find_first_of("/:") != std::string::npos) out.name = reference;
  return out;
}

bool IsLayerType(const std::string& type) {
  return !type.ends_with("+encrypted") &&
         (type.empty() || type.starts_with("application/vnd.oci.image.layer.") ||
          type.starts_with("application/vnd.docker.image.rootfs."));
}

::docker::swarmkit::v1::HealthConfig ReadHealthCheck(FieldReader& read, const Json& from) {
  ::docker::swarmkit::v1::HealthConfig out;
  for (std::string& word : read.Texts(from, "Test")) out.add_test(std::move(word));
  const auto duration = [&](const char* key, auto field) {
    const std::int64_t nanos = read.Number(from, key);
    if (nanos <= 0) return;
    (out.*field)()->set_seconds(nanos / 1'000'000'000);
    (out.*field)()->set_nanos(static_cast<std::int32_t>(nanos % 1'000'000'000));
  };
  using Health = ::docker::swarmkit::v1::HealthConfig;
  duration("Interval", &Health::mutable_interval);
  duration("Timeout", &Health::mutable_timeout);
  duration("StartPeriod", &Health::mutable_start_period);
  duration("StartInterval", &Health::mutable_start_interval);
  out.set_retries(static_cast<std::int32_t>(
      std::clamp<std::int64_t>(read.Number(from, "Retries"), 0, INT32_MAX)));
  return out;
}

Json ToJson(const Descriptor& descriptor) {
  return {{"mediaType", descriptor.media_type},
          {"digest", descriptor.digest},
          {"size", descriptor.size}};
}

std::string Dump(const Json& json) { return base::WriteJson(json); }

}  // namespace

std::string Platform::ToString() const {
  return Printable(os + "/" + architecture + (variant.empty() ? "" : "/" + variant), 40);
}

Platform MachinePlatform() {
  utsname names{};
  uname(&names);
  return Normalized({"linux", names.machine, ""});
}

Result<Platform> ParsePlatform(std::string_view text) {
  constexpr std::string_view kLinux = "linux/";
  if (!text.starts_with(kLinux) || text.size() == kLinux.size()) {
    return Malformed("\"" + Printable(text) +
                     "\" is not a valid platform; write it as linux/arm64 or linux/arm/v7");
  }
  text.remove_prefix(kLinux.size());
  const std::size_t slash = text.find('/');
  return Normalized({"linux", std::string(text.substr(0, slash)),
                     slash == text.npos ? "" : std::string(text.substr(slash + 1))});
}

std::string ListedName(Platform platform) {
  // The length is limited because a node's report must hold the names of all platforms of an image.
  constexpr std::size_t kLongestName = 20;
  if (platform.os != "linux" || platform.architecture.empty()) return "";
  if (platform.architecture == "arm64" && platform.variant == "v8") platform.variant.clear();
  const std::string name = platform.ToString();
  return name.size() <= kLongestName ? name : "";
}

std::optional<int> RankOn(const Platform& machine, const Platform& image) {
  if (!image.os.empty() && image.os != machine.os) return std::nullopt;
  if (image.architecture.empty()) return 100;
  if (image.architecture == machine.architecture) {
    const int below = LevelOf(machine) - LevelOf(image);
    if (below >= 0) return below;
    // The image needs a higher CPU level than the machine is known to have. Reject it only on
    // 32-bit ARM, because the kernel reports the real level only there.
    return machine.architecture == "arm" ? std::nullopt : std::optional(10 - below);
  }
  const bool narrower = (machine.architecture == "amd64" && image.architecture == "386") ||
                        (machine.architecture == "arm64" && image.architecture == "arm");
  return narrower ? std::optional(50 - LevelOf(image)) : std::nullopt;
}

Result<Manifest> ParseManifest(std::string_view text) {
  Json json;
  SWARM_RETURN_IF_ERROR(ParseJson(text, json));
  FieldReader read;
  const std::int64_t version = read.Number(json, "schemaVersion");
  if (version == 1)
    return Malformed("it has Docker's retired schema 1; push the image again with a current tool");
  if (version != 2) return Malformed("it is not a schema 2 manifest");
  Manifest out;
  out.is_index = json.contains("manifests");
  // Refuse an ambiguous document: some tools would read it as an index, and others as a manifest.
  if (out.is_index && json.contains("layers"))
    return Malformed("it is both an index and a manifest");
  const Json& entries = read.Array(json, out.is_index ? "manifests" : "layers");
  const std::size_t most = out.is_index ? kMostIndexEntries : kMostLayers;
  if (entries.size() > most) {
    return Malformed("it has more than " + std::to_string(most) +
                     (out.is_index ? " entries" : " layers"));
  }
  for (const Json& entry : entries)
    (out.is_index ? out.manifests : out.layers).push_back(ReadDescriptor(read, entry));
  if (!out.is_index) out.config = ReadDescriptor(read, read.Object(json, "config"));
  SWARM_RETURN_IF_ERROR(read.status());
  if (out.is_index) return out;
  const std::string& type = out.config.media_type;
  if (type != kOciConfig && type != "application/vnd.docker.container.image.v1+json" &&
      type != "application/octet-stream" && !type.empty()) {
    return Malformed("it is not a container image, but " + Printable(type));
  }
  if (out.config.size > kLargestDocument)
    return Malformed("its configuration is larger than 4 MiB");
  for (const Descriptor& layer : out.layers) {
    if (!IsLayerType(layer.media_type))
      return Malformed("layers of the type " + Printable(layer.media_type) + " are not supported");
  }
  return out;
}

std::string WriteManifest(const Descriptor& config, const std::vector<Descriptor>& layers) {
  Json out = {{"schemaVersion", 2},
              {"mediaType", "application/vnd.oci.image.manifest.v1+json"},
              {"config", ToJson({config.digest, config.size, kOciConfig})},
              {"layers", Json::array()}};
  for (const Descriptor& layer : layers) out["layers"].push_back(ToJson(layer));
  return Dump(out);
}

std::string WriteIndex(const std::vector<Descriptor>& manifests) {
  Json out = {{"schemaVersion", 2}, {"mediaType", "application/vnd.oci.image.index.v1+json"}};
  for (const Descriptor& manifest : manifests) {
    Json entry = ToJson(manifest);
    const auto& [os, architecture, variant] = manifest.platform;
    entry["platform"] = {{"os", os}, {"architecture", architecture}};
    if (!variant.empty()) entry["platform"]["variant"] = variant;
    out["manifests"].push_back(std::move(entry));
  }
  return Dump(out);
}

Result<Descriptor> ChooseManifest(const std::vector<Descriptor>& entries, const Platform& machine) {
  const Descriptor* best = nullptr;
  int best_rank = 0;
  std::set<std::string> others;
  for (const Descriptor& entry : entries) {
    const std::optional<int> rank = RankOn(machine, entry.platform);
    if (rank && (best == nullptr || *rank < best_rank)) {
      best = &entry;
      best_rank = *rank;
    }
    // Leave attestations, which have the platform unknown/unknown, out of the error message.
    if (entry.platform.os != "unknown") others.insert(entry.platform.ToString());
  }
  if (best != nullptr) return *best;
  std::string list;
  for (const std::string& other : others)
    list.append(list.empty() ? ", only for " : ", ").append(other);
  return Status(Code::kFailedPrecondition,
                "there is no image for " + machine.ToString() + Printable(list, 300));
}

Result<Configuration> ParseConfiguration(std::string_view text) {
  Json json;
  SWARM_RETURN_IF_ERROR(ParseJson(text, json));
  if (!json.is_object()) return Malformed("it is not a JSON object");
  FieldReader read;
  Configuration out;
  out.platform = ReadPlatform(read, json);
  out.created = Printable(read.Text(json, "created"));
  out.diff_ids = read.Texts(read.Object(json, "rootfs"), "diff_ids");
  if (!std::all_of(out.diff_ids.begin(), out.diff_ids.end(), registry::IsDigest))
    read.Refuse("diff_ids");
  const Json& config = read.Object(json, "config");
  ImageConfig& container = out.container;
  container.entrypoint = read.Texts(config, "Entrypoint");
  container.cmd = read.Texts(config, "Cmd");
  container.env = read.Texts(config, "Env");
  container.user = read.Text(config, "User");
  container.working_dir = read.Text(config, "WorkingDir");
  container.stop_signal = read.Text(config, "StopSignal");
  for (const auto& volume : read.Object(config, "Volumes").items())
    container.volumes.push_back(volume.key());
  // Ports only describe the image, so a malformed list must not keep it from running.
  if (const auto ports = config.find("ExposedPorts"); ports != config.end() && ports->is_object()) {
    for (const auto& port : ports->items()) container.exposed_ports.push_back(port.key());
  }
  const Json& labels = read.Object(config, "Labels");
  for (const auto& label : labels.items()) {
    const Json& value = label.value();
    if (!value.is_string() && !value.is_null()) read.Refuse(label.key().c_str());
    container.labels[label.key()] = value.is_string() ? value.get<std::string>() : "";
  }
  if (const Json& health = read.Object(config, "Healthcheck"); !health.is_null()) {
    container.healthcheck = ReadHealthCheck(read, health);
  }
  SWARM_RETURN_IF_ERROR(read.status());
  return out;
}

Result<std::vector<SavedImage>> ParseSavedImages(std::string_view text) {
  Json json;
  SWARM_RETURN_IF_ERROR(ParseJson(text, json));
  if (!json.is_array() || json.size() > kMostIndexEntries)
    return Malformed("it is not a list of at most 1000 images");
  FieldReader read;
  std::vector<SavedImage> out;
  for (const Json& entry : json) {
    out.push_back(
        {read.Text(entry, "Config"), read.Texts(entry, "RepoTags"), read.Texts(entry, "Layers")});
    if (out.back().layers.size() > kMostLayers) read.Refuse("Layers");
    if (out.back().names.size() > kMostIndexEntries) read.Refuse("RepoTags");
  }
  SWARM_RETURN_IF_ERROR(read.status());
  return out;
}

std::string WriteSavedImage(const SavedImage& image) {
  const Json entry = {
      {"Config", image.config}, {"RepoTags", image.names}, {"Layers", image.layers}};
  return "[" + Dump(entry) + "]";
}

std::string Printable(std::string_view text, std::size_t longest) {
  std::string out(text.substr(0, longest));
  std::replace_if(out.begin(), out.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return text.size() > longest ? out + "..." : out;
}

}  // namespace swarm::images
