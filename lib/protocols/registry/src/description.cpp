// Client::Describe: the platforms of an image, from its index or from its configuration.
#include <utility>

#include "base/json.h"
#include "registry/client.h"

namespace swarm::registry {
namespace {

using nlohmann::json;

const json& MemberOf(const json& object, const char* key) {
  static const json kAbsent;
  const auto found = object.find(key);
  return found != object.end() ? *found : kAbsent;
}

std::string StringOf(const json& object, const char* key) {
  const json& value = MemberOf(object, key);
  return value.is_string() ? value.get<std::string>() : std::string();
}

// `object` is the platform of an index entry, or an image's configuration. Both have the same keys.
void AddPlatform(const json& object, Description* out) {
  Platform platform{StringOf(object, "os"), StringOf(object, "architecture"),
                    StringOf(object, "variant")};
  if (platform.os.empty() && platform.architecture.empty()) return;
  out->platforms.push_back(std::move(platform));
}

}  // namespace

void Client::Describe(Reference image, Login login, Function<void(Result<Description>)> done) {
  if (!image.digest.empty()) return DescribeDigest(image, login, std::move(done));
  // If the manifest cannot be fetched, return only the digest. A rate-limiting registry still
  // resolves tags.
  auto describe = [this, image, login, done = std::move(done)](const Result<Pinned>& tag) mutable {
    if (!tag.ok()) return done(tag.status());
    image.digest = tag->digest;
    DescribeDigest(image, login,
                   [digest = tag->digest, done = std::move(done)](Result<Description> all) mutable {
                     done(all.ok() ? *std::move(all) : Description{digest, "", 0, {}});
                   });
  };
  Resolve(std::move(image), std::move(login), {}, std::move(describe));
}

void Client::DescribeDigest(const Reference& image, const Login& login,
                            Function<void(Result<Description>)> done) {
  auto read = [this, image, login, done = std::move(done)](const Result<http::Reply>& got) mutable {
    if (!got.ok()) return done(got.status());
    const json manifest = base::ParseJson(got->body);
    Description out{image.digest, StringOf(manifest, "mediaType"), got->body.size(), {}};
    if (const auto type = got->headers.find("content-type"); type != got->headers.end()) {
      out.media_type = type->second;
    }
    for (const json& entry : MemberOf(manifest, "manifests")) {
      AddPlatform(MemberOf(entry, "platform"), &out);
    }
    const std::string configuration = StringOf(MemberOf(manifest, "config"), "digest");
    if (!IsDigest(configuration)) return done(std::move(out));
    FetchDocument(image, login, {configuration, false, true, nullptr},
                  [out, done = std::move(done)](const Result<http::Reply>& blob) mutable {
                    if (blob.ok()) AddPlatform(base::ParseJson(blob->body), &out);
                    done(std::move(out));
                  });
  };
  FetchDocument(image, login, {image.digest, true, true, nullptr}, std::move(read));
}

}  // namespace swarm::registry
