#include "acme_client.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/json.h"
#include "base/status_text.h"
#include "base/strings.h"
#include "kit/http.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kLongestOutput = std::size_t{256} * 1024;
constexpr std::size_t kLongestDetail = 400;
constexpr int kTimedOut = 124;  // the status of timeout(1)

// The arguments are the directory's URL and the email address. The descriptors 3 to 5 are the
// account's key, the request and the hook. They are files in memory, so no key reaches a disk. The
// second `update` succeeds if another order has made the account at the same time.
constexpr char kOrderScript[] = R"sh(
folder=$(mktemp -d /tmp/swarmd-acme.XXXXXX) && cd "$folder" || exit
trap 'trap "" TERM; rm -rf "$folder"' EXIT
trap 'trap "" TERM; exit 1' TERM
ulimit -f 2048
url=$1
acme() { uacme --acme-url "$url" --confdir . --never-create --yes "$@"; }
mkdir private && ln -s /proc/self/fd/3 private/key.pem && cat <&4 >host.csr || exit
if ! acme update "$2" 2>log; then
  grep -q 'no account associated' log || { cat log >&2; exit 1; }
  acme new "$2" || acme update "$2" 2>log || exit
fi
acme --hook /proc/self/fd/5 issue host.csr && cat host-cert.pem
)sh";

// The proxies know the answer to every HTTP challenge, so the hook only declines the other kinds.
constexpr char kHookScript[] = "#!/bin/sh\n[ \"$2\" = http-01 ]\n";

// The descriptor 6 has the roots of a private server. The uacme of Debian 12 does not know the
// variable UACME_CAINFO, so it gets them as the machine's, in a mount namespace of its own.
constexpr char kTrustScript[] = R"sh(
grep -q UACME_CAINFO "$(command -v uacme)" && UACME_CAINFO=/proc/self/fd/6 exec "$@"
[ "$(id -u)" = 0 ] || user=--map-root-user
exec unshare $user --mount sh -c 'mount -t tmpfs -o mode=755 roots /etc/ssl/certs &&
  (umask 022; cat <&6 >/etc/ssl/certs/ca-certificates.crt) && exec "$@"' sh "$@"
)sh";

std::string SearchPath() {
  const char* path = std::getenv("PATH");
  return path != nullptr ? path : "/usr/local/bin:/usr/bin:/bin";
}

base::SpawnOptions OrderCommand(const api::GatewaySettings& settings) {
  base::SpawnOptions options{.environment = {"PATH=" + SearchPath()}};
  for (const char* name : {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}) {
    const char* value = std::getenv(name);
    if (value != nullptr) options.environment.push_back(std::string(name) + "=" + value);
  }
  const auto add = [&options](std::initializer_list<std::string> words) {
    options.command.insert(options.command.end(), words);
  };
  if (!settings.server_roots().empty()) add({"sh", "-c", kTrustScript, "sh"});
  add({"setpriv", "--no-new-privs", "--pdeathsig=TERM"});
  // Debian gives this ID to no account. Other processes of `nobody` could read the key.
  if (geteuid() == 0) add({"--reuid=65533", "--regid=65533", "--clear-groups"});
  // It also passes the signal on to all processes when swarmd dies.
  add({"timeout", "--kill-after=2", "180"});
  add({"sh", "-c", kOrderScript, "sh", settings.directory(), settings.email()});
  options.search_path = true;
  options.own_process_group = true;
  return options;
}

// [blocking] It ends early when `stop` can be read.
OrderOutcome RunUacme(const api::StoredGatewaySettings& account, const std::string& csr, int stop) {
  const std::array files = {base::MemoryFile(),
                            base::MemoryFile(),
                            base::MemoryFile(account.account_key()),
                            base::MemoryFile(csr),
                            base::MemoryFile(kHookScript),
                            base::MemoryFile(account.settings().server_roots())};
  base::SpawnOptions options = OrderCommand(account.settings());
  options.descriptors = {base::kDevNull};
  for (const base::Fd& file : files) options.descriptors.push_back(file.get());
  const pid_t child = base::Spawn(std::move(options));
  if (child < 0) {
    return {.error = "the leader cannot start uacme through util-linux's setpriv: " +
                     std::generic_category().message(errno)};
  }
  const base::Fd process(static_cast<int>(syscall(SYS_pidfd_open, child, 0)));
  std::array<pollfd, 2> ends = {{{process.get(), POLLIN, 0}, {stop, POLLIN, 0}}};
  if (process) TEMP_FAILURE_RETRY(poll(ends.data(), ends.size(), -1));
  if (ends[0].revents == 0) kill(-child, SIGTERM);
  const int status = base::WaitForChild(child, std::chrono::seconds(1)).value_or(-1);
  if (status == 0) return {.chain = base::ReadMemoryFile(files[0], kLongestOutput)};
  if (WIFEXITED(status) && WEXITSTATUS(status) == kTimedOut) {
    return {.error =
                "the order did not end within 3 minutes: check that the leader reaches the "
                "authority"};
  }
  return ExplainUacme(base::ReadMemoryFile(files[1], kLongestOutput));
}

class UacmeRun final : public Subscription {
 public:
  UacmeRun(Runtime& runtime, const api::StoredGatewaySettings& account, const std::string& csr,
           Function<void(OrderOutcome)> done)
      : stop_(eventfd(0, EFD_CLOEXEC)), thread_(runtime.NewLoop("uacme", LoopKind::kThread)) {
    thread_->Post([account, csr, stop = stop_.get(), done = std::move(done)]() mutable {
      done(RunUacme(account, csr, stop));
    });
  }
  ~UacmeRun() override {
    eventfd_write(stop_.get(), 1);
    thread_->Stop();
  }

 private:
  const base::Fd stop_;
  const std::unique_ptr<Loop> thread_;
};

std::string TextIn(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

Result<std::string> TermsIn(const Result<http::Reply>& reply) {
  const auto refusal = [](const std::string& why) {
    return Status(Code::kFailedPrecondition, why);
  };
  if (!reply.ok()) {
    return refusal("the leader cannot read the authority's directory: " + reply.status().message() +
                   "\nhint: check the URL; a private server may need --acme-ca FILE");
  }
  const nlohmann::json directory = base::ParseJson(reply->body);
  if (reply->status != 200 || TextIn(directory, "newOrder").empty()) {
    return refusal("the URL is no ACME directory: its answer has the status " +
                   std::to_string(reply->status) + ", and no field newOrder");
  }
  const nlohmann::json meta = directory.value("meta", nlohmann::json());
  if (const auto binding = meta.find("externalAccountRequired");
      binding != meta.end() && *binding == true) {
    return refusal("the authority needs an external account binding, which the gateway lacks");
  }
  return base::StatusText(TextIn(meta, "termsOfService"), kLongestDetail);
}

struct DirectoryRead final : Subscription {
  std::unique_ptr<http::Transport> transport;
};

class UacmeClient final : public AcmeClient {
 public:
  explicit UacmeClient(Runtime& runtime) : runtime_(runtime) {}

  std::string Obstacle() override {
    for (const std::string& folder : base::SplitNonEmpty(SearchPath(), ":")) {
      if (::access((folder + "/uacme").c_str(), X_OK) == 0) return "";
    }
    return "the leader lacks the program uacme: run `apt install uacme` on every manager";
  }

  std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& settings,
                                              Function<void(Result<std::string>)> done) override {
    http::Options options;
    options.name = "acme";
    options.timeout = std::chrono::seconds(10);
    options.more_authorities = settings.server_roots();
    auto read = std::make_unique<DirectoryRead>();
    read->transport = http::MakeTransport(runtime_, options);
    http::Request request{"GET", settings.directory(), {{"User-Agent", "swarmd"}}, ""};
    request.follow_redirects = false;  // uacme follows none
    read->transport->Send(std::move(request),
                          [done = std::move(done)](const Result<http::Reply>& reply) mutable {
                            done(TermsIn(reply));
                          });
    return read;
  }

  std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& account,
                                      const std::string& csr,
                                      Function<void(OrderOutcome)> done) override {
    return std::make_unique<UacmeRun>(runtime_, account, csr, std::move(done));
  }

 private:
  Runtime& runtime_;
};

// The types are those of RFC 8555, 6.7.
std::string AdviceFor(const std::string& type) {
  if (type == "dns") {
    return "the authority finds no address: check that the domain's DNS records lead to the nodes";
  }
  if (type == "connection") {
    return "the authority cannot connect: check that the domain's DNS records lead to the nodes, "
           "and that port 80 is open";
  }
  if (type == "unauthorized" || type == "incorrectResponse") {
    return "the authority got a wrong answer: check that all DNS records of the domain, AAAA too, "
           "lead to the nodes, and that no other server has port 80";
  }
  if (type == "caa") return "the domain's CAA records in DNS do not allow this authority";
  if (type == "rateLimited") return "the authority's rate limit is reached";
  if (type == "rejectedIdentifier") return "the authority does not certify this name";
  if (type == "invalidContact" || type == "unsupportedContact") {
    return "the authority refuses the email address: run `swarmctl gateway enable` with another";
  }
  return "the authority has refused the order";
}

// uacme does not show the header Retry-After, but Let's Encrypt repeats it in the text.
Millis RetryAfterIn(const std::string& detail) {
  constexpr std::string_view kBefore = "retry after ";
  constexpr std::string_view kSample = "2000-01-01 00:00:00";
  const std::size_t at = detail.find(kBefore);
  absl::Time time;
  const bool named =
      at != std::string::npos &&
      absl::ParseTime("%Y-%m-%d %H:%M:%S", detail.substr(at + kBefore.size(), kSample.size()),
                      &time, nullptr);
  return named ? absl::ToUnixMillis(time) : 1;
}

}  // namespace

std::unique_ptr<AcmeClient> MakeUacmeClient(Runtime& runtime) {
  return std::make_unique<UacmeClient>(runtime);
}

OrderOutcome ExplainUacme(const std::string& output) {
  // uacme prints the authority's problem as indented JSON.
  const std::size_t begin = output.find('{', output.rfind("reported the following error:"));
  const std::size_t end = output.find("\n}", begin);
  if (end != std::string::npos) {
    const nlohmann::json problem = base::ParseJson(output.substr(begin, end + 2 - begin));
    const std::string urn = TextIn(problem, "type");
    const std::string type = urn.substr(urn.rfind(':') + 1);
    const std::string detail = TextIn(problem, "detail");
    return {.error = AdviceFor(type) + " (" + base::StatusText(detail, kLongestDetail) + ")",
            .refused_until = type == "rateLimited" ? RetryAfterIn(detail) : 0};
  }
  std::vector<std::string> lines = base::SplitNonEmpty(output, "\n");
  std::erase_if(lines, [](const std::string& line) {
    return line.find("autoaccepted") != std::string::npos;
  });
  const std::string first = lines.empty() ? "no output" : lines.front();
  const bool unreachable = first.find("curl_") != std::string::npos;
  return {.error =
              (unreachable ? "the leader cannot reach the authority (" : "uacme has failed (") +
              base::StatusText(first, kLongestDetail) + ")"};
}

}  // namespace swarm::gateway
