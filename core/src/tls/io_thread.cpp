#include "tls/io_thread.h"

#include <pthread.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <csignal>
#include <future>
#include <utility>

#include "swarm/check.h"

namespace swarm::tls {
namespace {

// Slow jobs begin for at most this long before the sockets are served again.
constexpr std::chrono::steady_clock::duration kMaxSlowTurn = std::chrono::milliseconds(10);

// OpenSSL writes without MSG_NOSIGNAL, so a peer that closes would end the process. The handler
// does nothing, and programs that plugins start do not inherit it, as they would SIG_IGN.
void SurviveBrokenPipes() {
  struct sigaction action{};
  sigaction(SIGPIPE, nullptr, &action);
  if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN) return;
  action.sa_handler = [](int) {};
  action.sa_flags = SA_RESTART;
  sigaction(SIGPIPE, &action, nullptr);
}

}  // namespace

IoThread::IoThread() : work_(context_.get_executor()) {
  SurviveBrokenPipes();
  thread_ = std::thread([this] { context_.run(); });
  pthread_setname_np(thread_.native_handle(), "swarm-tls");
}

IoThread::~IoThread() {
  SWARM_CHECK(!InThread(), "the thread cannot wait for itself");
  work_.reset();
  // After what was posted before, such as the closing of connections.
  boost::asio::post(context_, [this] { context_.stop(); });
  thread_.join();
}

void IoThread::RunAndWait(const std::function<void()>& fn) {
  SWARM_CHECK(!InThread(), "the thread cannot wait for itself");
  std::promise<void> done;
  boost::asio::post(context_, [&fn, &done] {
    fn();
    done.set_value();
  });
  done.get_future().wait();
}

void IoThread::PostSlow(std::function<void()> job) {
  slow_.push_back(std::move(job));
  if (slow_.size() == 1) boost::asio::post(context_, [this] { RunSlow({}); });
}

// Slow jobs get as much time as the sockets took before them, so neither starves the other.
void IoThread::RunSlow(std::chrono::steady_clock::duration budget) {
  const auto end = std::chrono::steady_clock::now() + std::min(budget, kMaxSlowTurn);
  auto now = end;
  do {
    slow_.front()();  // it stays in the queue meanwhile, so that PostSlow begins no second chain
    slow_.pop_front();
    if (slow_.empty()) return;
    now = std::chrono::steady_clock::now();
  } while (now < end);
  boost::asio::post(context_, [this, now] { RunSlow(std::chrono::steady_clock::now() - now); });
}

}  // namespace swarm::tls
