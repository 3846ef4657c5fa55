#include "node_logins.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/child_process.h"
#include "service/logins.h"
#include "swarm/files.h"

namespace swarm::image_sharing {
namespace {

constexpr std::chrono::seconds kHelperTimeout(20);
// Helpers do not say when their tokens expire. This is long enough to avoid one run per layer.
constexpr std::chrono::seconds kHelperAnswerLifetime(30);
constexpr std::size_t kLongestHelperAnswer = 64 << 10;
constexpr std::size_t kLongestHelperError = 300;

Result<std::string> RunCredentialHelper(const std::string& program, const std::string& host,
                                        const std::stop_token& stop) {
  const std::string address = services::LoginAddressOf(host);
  const base::Captured run = base::Capture({.command = {program, "get"},
                                            .search_path = true,
                                            .own_process_group = true,
                                            .inherits_environment = true},
                                           {.input = address,
                                            .timeout = kHelperTimeout,
                                            .most_output = kLongestHelperAnswer,
                                            .stop = stop});
  if (run.error != 0) {
    return Status(Code::kFailedPrecondition, run.error == ENOENT
                                                 ? "it is not in the PATH of swarmd; install it"
                                                 : std::generic_category().message(run.error));
  }
  if (!run.status) {
    return Status(Code::kDeadlineExceeded,
                  "it did not answer within " + std::to_string(kHelperTimeout.count()) + "s");
  }
  if (run.status == 0) return services::LoginFromHelper(run.output, address);
  auto said = services::HelperErrorText(run.output, run.errors.substr(0, kLongestHelperError));
  if (!said) return std::string();
  std::ranges::replace_if(*said, [](unsigned char c) { return c < ' ' || c > '~'; }, ' ');
  return Status(Code::kFailedPrecondition,
                said->empty() ? "it failed" : said->substr(0, kLongestHelperError));
}

}  // namespace

NodeLogins::NodeLogins(Runtime& runtime, Logger logger, std::string path)
    : runtime_(runtime),
      logger_(std::move(logger)),
      path_(std::move(path)),
      loop_(runtime.NewLoop("logins", LoopKind::kBlocking)) {}

void NodeLogins::Stop() {
  stop_.request_stop();
  loop_->Stop();
  for (auto& [name, helper] : helpers_) helper.loop->Stop();
}

void NodeLogins::Find(const std::string& host, Done done) {
  loop_->Post(
      [this, host, done = std::move(done)]() mutable { ReadConfig(host, std::move(done)); });
}

// The file is read for each lookup, so that a new login takes effect at once.
void NodeLogins::ReadConfig(const std::string& host, Done done) {
  const auto config = ReadFile(runtime_.files(), path_);
  const auto in_file = config.ok() ? services::LoginFromDockerConfig(*config, host) : config;
  const auto program = in_file.ok() ? services::CredentialHelperOf(*config, host) : in_file;
  if (!program.ok()) {
    const Status why = config.ok() ? program.status().WithContext(path_) : config.status();
    if (std::exchange(logged_, why.message()) != why.message()) {
      logger_.Warn("the file that docker_config names cannot be used", {{"error", why.message()}});
    }
    return done(why);
  }
  if (program->empty()) return done(registry::ParseServiceLogin(*in_file));
  CredentialHelper& helper = helpers_[*program];
  if (!helper.loop) helper = {*program, runtime_.NewLoop("login-helper", LoopKind::kThread), {}};
  helper.loop->Post([this, &helper, host, stored = *in_file, done = std::move(done)]() mutable {
    const Result<std::string> login = Ask(helper, host);
    if (!login.ok() && stored.empty()) return done(login.status());
    done(registry::ParseServiceLogin(login.ok() && !login->empty() ? *login : stored));
  });
}

Result<std::string> NodeLogins::Ask(CredentialHelper& helper, const std::string& host) {
  const SteadyTime now = runtime_.clock().SteadyNow();
  std::erase_if(helper.answers, [now](const auto& entry) { return entry.second.expires <= now; });
  if (const auto kept = helper.answers.find(host); kept != helper.answers.end())
    return kept->second.login;
  Result<std::string> login = RunCredentialHelper(helper.program, host, stop_.get_token());
  if (!login.ok() && !stop_.stop_requested()) {
    login = login.status().WithContext(helper.program);
    logger_.Warn("a credential helper gave no login",
                 {{"registry", host}, {"error", login.status().message()}});
  }
  helper.answers.emplace(host, Answer{login, runtime_.clock().SteadyNow() + kHelperAnswerLifetime});
  return login;
}

}  // namespace swarm::image_sharing
