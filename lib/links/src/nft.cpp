#include "links/nft.h"

#include <linux/netlink.h>
#include <nftables/libnftables.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <mutex>

#include "links/descriptor.h"

namespace swarm::links {

NftResult RunNft(const std::string& script) {
  static std::mutex one_at_a_time;
  const std::scoped_lock lock(one_at_a_time);
  {
    // Without a socket the library would end the process.
    const Descriptor probe(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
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
  return {ok, text ? text : ""};
}

}  // namespace swarm::links
