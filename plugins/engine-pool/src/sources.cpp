#include "sources.h"

#include <netdb.h>

#include <array>
#include <chrono>
#include <utility>

#include "addresses.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "engine_client/address.h"
#include "swarm/bind.h"
#include "swarm/files.h"

namespace swarm::engine_pool {
namespace {

constexpr Duration kFileRereadInterval = std::chrono::seconds(5);
constexpr Duration kDnsLookupInterval = std::chrono::seconds(30);

}  // namespace

Result<Addresses> ReadList(std::string written) {
  written = base::TextOfFile(written);
  std::string_view text = written;
  std::vector<std::string> entries;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = text.substr(0, end);
    if (const auto entry = base::Trim(line.substr(0, line.find('#'))); !entry.empty()) {
      entries.emplace_back(entry);
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  SWARM_ASSIGN_OR_RETURN(const auto engines, Expand(entries));
  return Addresses(engines.begin(), engines.end());
}

Result<Addresses> Resolve(const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const engine::Address parsed, engine::ParseAddress("tcp://" + name));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(parsed.host.c_str(), nullptr, &hints, &found);
  if (error != 0) return Status(Code::kUnavailable, parsed.host + ": " + gai_strerror(error));
  Addresses out;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> host{};
    if (getnameinfo(one->ai_addr, one->ai_addrlen, host.data(), host.size(), nullptr, 0,
                    NI_NUMERICHOST) != 0) {
      continue;
    }
    const std::string text = host.data();
    const std::string written = text.find(':') == text.npos ? text : "[" + text + "]";
    out.insert("tcp://" + written + ":" + std::to_string(parsed.port));
  }
  freeaddrinfo(found);
  return out;
}

Sources::Sources(Runtime& runtime, std::shared_ptr<Loop> loop, Logger logger,
                 const Options& options, Changed changed)
    : loop_(std::move(loop)),
      files_(runtime.NewLoop("engine-sources", LoopKind::kBlocking)),
      logger_(std::move(logger)),
      changed_(std::move(changed)) {
  const auto add = [this](std::string name, Duration pause,
                          std::function<Result<Addresses>()> read) {
    all_.push_back(
        std::make_shared<Source>(Source{std::move(name), pause, std::move(read), {}, {}, nullptr}));
  };
  if (!options.engines.empty()) {
    add("configuration", Duration::max(), [engines = options.engines] {
      return Result<Addresses>(Addresses(engines.begin(), engines.end()));
    });
  }
  if (!options.file.empty()) {
    add(options.file, kFileRereadInterval,
        [&files = runtime.files(), path = options.file]() -> Result<Addresses> {
          SWARM_ASSIGN_OR_RETURN(std::string text, ReadFile(files, path));
          return ReadList(std::move(text));
        });
  }
  if (!options.name.empty()) {
    add(options.name, kDnsLookupInterval, [name = options.name] { return Resolve(name); });
  }
}

Sources::~Sources() { files_->Stop(); }

void Sources::Begin() {
  for (const auto& source : all_) Read(source);
}

void Sources::Read(const std::shared_ptr<Source>& source) {
  files_->Post([source, done = Bind(std::weak_ptr(loop_), std::weak_ptr(alive_),
                                    [this, source](const Result<Addresses>& engines) {
                                      OnRead(source, engines);
                                    })]() mutable { done(source->read()); });
}

void Sources::OnRead(const std::shared_ptr<Source>& source, const Result<Addresses>& engines) {
  if (source->pause != Duration::max()) {
    source->timer = loop_->After(source->pause, [this, source] { Read(source); });
  }
  // A file that has become empty is more likely an accident than intended.
  const bool became_empty = engines.ok() && engines->empty() && !source->last.empty();
  const std::string error =
      became_empty ? "it names no engine any more" : engines.status().message();
  if (!error.empty()) {
    if (std::exchange(source->error, error) != error) {
      source->fault = logger_.Raise("a list of engines cannot be used; the known engines are kept",
                                    {{"list", source->name}, {"reason", error}});
    }
    return;
  }
  source->error.clear();
  source->fault.reset();
  if (*engines == source->last) return;
  source->last = *engines;
  changed_(source->name, *engines);
}

}  // namespace swarm::engine_pool
