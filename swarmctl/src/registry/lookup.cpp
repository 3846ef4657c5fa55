#include "registry/lookup.h"

#include <atomic>
#include <memory>
#include <string_view>
#include <utility>

#include "base/json.h"
#include "gotext/gotext.h"
#include "http/bound.h"
#include "manager/client.h"
#include "registry/client.h"
#include "registry/transport.h"
#include "runtime/production.h"
#include "swarm/bind.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kConnectionsPerRegistry = 32;
constexpr std::size_t kMaxDocumentBytes = 4 << 20;
// Finding an image's label takes at most an index, a manifest and a configuration.
constexpr int kMaxDocuments = 3;

class DocumentSink final : public registry::Sink {
 public:
  std::uint64_t size() override { return text.size(); }
  bool Take(std::uint64_t offset, std::string_view bytes) override {
    if (offset > text.size() || offset + bytes.size() > kMaxDocumentBytes) return false;
    text.resize(offset);
    text += bytes;
    return true;
  }
  bool Wanted() override { return true; }

  std::string text;
};

// Returns the text at a path of keys, or "". In an array, the first item is followed.
std::string TextAtPath(const nlohmann::json& document, const std::vector<std::string>& keys) {
  const nlohmann::json* value = &document;
  for (const std::string& key : keys) {
    if (value->is_array() && !value->empty()) value = &value->front();
    const auto found = value->find(key);
    if (found == value->end()) return "";
    value = &*found;
  }
  return value->is_string() ? value->get<std::string>() : "";
}

// Threading: the loop of its client, except for `answer`.
struct Lookup {
  void Begin() {
    client.Describe(reference, login, [this](const Result<registry::Description>& described) {
      if (!described.ok()) return End(described.status());
      image.digest = described->digest;
      for (const registry::Platform& platform : described->platforms) {
        image.platforms.push_back({platform.os, platform.architecture});
      }
      if (query.label.empty()) return End(image);
      FindLabel(image.digest, true, kMaxDocuments);
    });
  }

  // Follows the documents of the image down to its configuration.
  void FindLabel(const std::string& digest, bool manifest, int documents_left) {
    if (documents_left == 0 || !registry::IsDigest(digest)) return End(image);
    const auto sink = std::make_shared<DocumentSink>();
    client.Fetch(reference, login, {digest, manifest, false, sink},
                 [this, sink, manifest, documents_left](const Status& fetched) {
                   // The tag exists, so do not pass on a NotFound, which would mislead.
                   if (!fetched.ok()) return End(Status(Code::kUnavailable, fetched.message()));
                   const nlohmann::json document = base::ParseJson(sink->text);
                   if (!manifest) {
                     image.label = TextAtPath(document, {"config", "Labels", query.label});
                     return End(image);
                   }
                   const std::string entry = TextAtPath(document, {"manifests", "digest"});
                   FindLabel(entry.empty() ? TextAtPath(document, {"config", "digest"}) : entry,
                             !entry.empty(), documents_left - 1);
                 });
  }

  void End(Result<RegistryImage> result) {
    if (result.ok()) last_answer = clock.SteadyNow();
    answer.Put(std::move(result));
  }

  registry::Client& client;
  const Clock& clock;
  std::atomic<SteadyTime>& last_answer;
  const ImageQuery& query;
  registry::Reference reference;
  registry::Login login;
  RegistryImage image = {};
  Mailbox<Result<RegistryImage>> answer = {};
};

}  // namespace

ImageAnswers LookUpImages(const std::set<ImageQuery>& queries, Duration timeout) {
  ImageAnswers out;
  if (queries.empty()) return out;
  const std::unique_ptr<Runtime> runtime = MakeRuntime({.threads = 1});
  const Clock& clock = runtime->clock();
  const std::shared_ptr<Loop> loop = runtime->NewLoop("registries", LoopKind::kShared);
  const auto on_loop = [weak = std::weak_ptr(loop)](auto done) {
    return Bind(weak, weak, std::move(done));
  };
  registry::Client client(
      http::Bound(registry::MakeTransport(*runtime, timeout, "", kConnectionsPerRegistry), on_loop),
      clock, {});
  std::atomic<SteadyTime> last_answer = clock.SteadyNow();
  std::vector<std::unique_ptr<Lookup>> lookups;
  for (const ImageQuery& query : queries) {
    const auto reference = registry::ParseReference(query.image);
    const auto login = registry::ParseServiceLogin(registry::LoginFor(query.login, query.image));
    if (!reference.ok() || !login.ok()) {
      out.emplace(query, reference.ok() ? login.status() : reference.status());
      continue;
    }
    lookups.emplace_back(new Lookup{client, clock, last_answer, query, *reference, *login});
    loop->Post([lookup = lookups.back().get()] { lookup->Begin(); });
  }
  const Status timeout_error(Code::kDeadlineExceeded,
                             "it did not answer within " + gotext::FormatDuration(timeout));
  const auto time_left = [&] { return last_answer.load() + timeout - clock.SteadyNow(); };
  for (const auto& lookup : lookups) {
    bool answered = lookup->answer.Wait(Duration::zero());
    while (!answered && time_left() > Duration::zero()) answered = lookup->answer.Wait(time_left());
    out.emplace(lookup->query,
                answered ? lookup->answer.Take() : Result<RegistryImage>(timeout_error));
  }
  loop->Stop();
  return out;
}

}  // namespace swarm::ctl
