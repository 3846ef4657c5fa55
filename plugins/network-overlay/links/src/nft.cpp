#include "links/nft.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/netlink.h>
#include <nftables/libnftables.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/fd.h"

namespace swarm::links {
namespace {

constexpr int kFirstOwnDescriptor = 3;
// The library keeps at most this many descriptors open.
constexpr int kOwnDescriptors = 8;

// Gives the calling thread its own descriptor table, with free low numbers. The library waits with
// select, which aborts the process if the socket's number is 1024 or higher.
bool UnshareDescriptors() {
  if (close_range(kFirstOwnDescriptor, ~0U, CLOSE_RANGE_UNSHARE) == 0) return true;
  if (unshare(CLONE_FILES) != 0) return false;
  for (int i = 0; i < kOwnDescriptors; ++i) close(kFirstOwnDescriptor + i);
  return true;
}

// The thread must exit after this call, because it no longer shares the descriptors of the process.
NftResult RunOnThisThread(const std::string& script) {
  const bool unshared = UnshareDescriptors();
  {
    // The library would exit the process if it could not open its socket.
    const base::Fd probe(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
    if (!probe) return {false, std::string("no socket for nftables: ") + std::strerror(errno)};
  }
  const std::unique_ptr<nft_ctx, decltype(&nft_ctx_free)> context(nft_ctx_new(NFT_CTX_DEFAULT),
                                                                  &nft_ctx_free);
  if (!context) return {false, "cannot start libnftables"};
  nft_ctx_buffer_output(context.get());
  nft_ctx_buffer_error(context.get());
  nft_ctx_output_set_flags(context.get(), NFT_CTX_OUTPUT_HANDLE);
  const bool ok = nft_run_cmd_from_buffer(context.get(), script.c_str()) == 0;
  const char* text =
      ok ? nft_ctx_get_output_buffer(context.get()) : nft_ctx_get_error_buffer(context.get());
  // After a script has deleted something, closing the socket waits for an RCU grace period of 10 to
  // 20 ms. This duplicate defers the close to the kernel, until after the thread has been joined.
  if (unshared) fcntl(kFirstOwnDescriptor, F_DUPFD_CLOEXEC, 0);
  return {ok, text ? text : ""};
}

}  // namespace

NftResult RunNft(const std::string& script) {
  static std::mutex one_at_a_time;
  const std::scoped_lock lock(one_at_a_time);
  NftResult result;
  try {
    // A new thread inherits the namespace of the thread that creates it.
    std::thread([&] { result = RunOnThisThread(script); }).join();
  } catch (const std::system_error& error) {
    return {false, std::string("no thread for nftables: ") + error.what()};
  }
  return result;
}

}  // namespace swarm::links
