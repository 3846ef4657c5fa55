#include "tls/io_thread.h"

#include <gtest/gtest.h>
#include <sys/eventfd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <future>
#include <numeric>
#include <vector>

namespace swarm::tls {
namespace {

TEST(IoThreadTest, SlowJobsRunInOrderEvenIfAJobPostsAnother) {
  std::vector<int> ran;
  std::promise<void> done;
  IoThread io;
  io.RunAndWait([&] {
    io.PostSlow([&] {
      ran.push_back(0);
      io.PostSlow([&] { done.set_value(); });
    });
    for (int i = 1; i < 100; ++i) io.PostSlow([&ran, i] { ran.push_back(i); });
  });
  done.get_future().wait();
  std::vector<int> expected(100);
  std::iota(expected.begin(), expected.end(), 0);
  EXPECT_EQ(ran, expected);
}

TEST(IoThreadTest, ASocketIsServedWhileSlowJobsNeverEnd) {
  using Descriptor = boost::asio::posix::stream_descriptor;
  bool served = false;
  std::promise<void> done;
  std::function<void()> job;
  IoThread io;
  Descriptor ready(io.context(), eventfd(1, EFD_CLOEXEC));
  job = [&] { served ? done.set_value() : io.PostSlow(job); };
  io.RunAndWait([&] {
    io.PostSlow([&] {
      ready.async_wait(Descriptor::wait_read, [&](boost::system::error_code) { served = true; });
      job();
    });
  });
  done.get_future().wait();
  io.RunAndWait([&] {
    EXPECT_TRUE(served);
    ready.close();
  });
}

}  // namespace
}  // namespace swarm::tls
