#include "links/nft_elements.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <span>
#include <vector>

#include "errors.h"
#include "netlink.h"

namespace swarm::links {
namespace {

// This many elements with IPv6 keys and values fit into the page of a NetlinkMessage.
constexpr std::size_t kElementsInMessage = 32;

std::string BytesOf(NetlinkMessage& message) {
  const nlmsghdr* header = nlmsg_hdr(message.get());
  return {reinterpret_cast<const char*>(header), header->nlmsg_len};
}

std::string BatchMark(int type) {
  NetlinkMessage message(type, NLM_F_REQUEST,
                         nfgenmsg{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)});
  return BytesOf(message);
}

void PutElement(NetlinkMessage& message, const SetElement& element, bool with_value) {
  const auto put = [&message](int attribute, const std::string& bytes) {
    message.Nest(attribute, [&] { message.Put(NFTA_DATA_VALUE, bytes.data(), bytes.size()); });
  };
  put(NFTA_SET_ELEM_KEY, element.key);
  if (!with_value) return;
  if (!element.value.empty()) put(NFTA_SET_ELEM_DATA, element.value);
  if (element.chain.empty()) return;
  message.Nest(NFTA_SET_ELEM_DATA, [&] {
    message.Nest(NFTA_DATA_VERDICT, [&] {
      message.Put(NFTA_VERDICT_CODE, htonl(static_cast<std::uint32_t>(NFT_JUMP)));
      message.PutText(NFTA_VERDICT_CHAIN, element.chain);
    });
  });
}

// All elements must belong to the same set.
std::string ElementMessage(nf_tables_msg_types type, const NftTable& table,
                           std::span<const SetElement> elements) {
  const bool adding = type == NFT_MSG_NEWSETELEM;
  const std::uint8_t family = table.ipv6 ? NFPROTO_IPV6 : NFPROTO_IPV4;
  NetlinkMessage message(NFNL_SUBSYS_NFTABLES << 8 | type,
                         NLM_F_REQUEST | (adding ? NLM_F_CREATE : 0),
                         nfgenmsg{family, NFNETLINK_V0, 0});
  message.PutText(NFTA_SET_ELEM_LIST_TABLE, table.name);
  message.PutText(NFTA_SET_ELEM_LIST_SET, elements.front().set);
  message.Nest(NFTA_SET_ELEM_LIST_ELEMENTS, [&] {
    for (const SetElement& element : elements) {
      message.Nest(NFTA_LIST_ELEM, [&] { PutElement(message, element, adding); });
    }
  });
  return BytesOf(message);
}

// Returns the messages for the elements that are in `of` but not in `without`.
std::string ElementMessages(nf_tables_msg_types type, const NftTable& table, const SetElements& of,
                            const SetElements& without) {
  std::vector<SetElement> elements;
  std::ranges::set_difference(of, without, std::back_inserter(elements));
  std::string messages;
  for (std::span<const SetElement> rest = elements; !rest.empty();) {
    std::size_t count = 1;
    while (count < std::min(rest.size(), kElementsInMessage) && rest[count].set == rest[0].set) {
      ++count;
    }
    messages += ElementMessage(type, table, rest.first(count));
    rest = rest.subspan(count);
  }
  return messages;
}

}  // namespace

void ElementChanges::Replace(const NftTable& table, const SetElements& before,
                             const SetElements& after) {
  messages_ += ElementMessages(NFT_MSG_DELSETELEM, table, before, after);
  messages_ += ElementMessages(NFT_MSG_NEWSETELEM, table, after, before);
}

Result<NftSocket> NftSocket::Open() {
  base::Fd opened(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  if (!opened) return KernelError(errno, "open a socket for nftables");
  // A transaction is one datagram, so it must fit into the send buffer. A large buffer size is only
  // a limit, and allocates no memory.
  const int largest = 64 << 20;
  setsockopt(opened.get(), SOL_SOCKET, SO_SNDBUFFORCE, &largest, sizeof largest);
  return NftSocket(std::move(opened));
}

Status NftSocket::Apply(const ElementChanges& changes) const {
  static const std::string kBegin = BatchMark(NFNL_MSG_BATCH_BEGIN);
  static const std::string kEnd = BatchMark(NFNL_MSG_BATCH_END);
  const int error = Send(kBegin + changes.messages() + kEnd);
  return error == 0 ? Status::Ok() : KernelError(error, "change elements of nftables");
}

bool NftSocket::Contains(const NftTable& table, const SetElement& element) const {
  return Send(ElementMessage(NFT_MSG_GETSETELEM, table, {&element, 1})) == 0;
}

Status NftSocket::FlushConnections() const {
  NetlinkMessage message(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, NLM_F_REQUEST,
                         nfgenmsg{AF_UNSPEC, NFNETLINK_V0, 0});
  const int error = Send(BytesOf(message));
  return error == 0 ? Status::Ok() : KernelError(error, "flush tracked connections");
}

// The kernel does the work inside `send`, so its replies are queued when `send` returns.
int NftSocket::Send(const std::string& messages) const {
  if (send(socket_.get(), messages.data(), messages.size(), 0) < 0) return errno;
  int error = 0;
  for (;;) {
    struct {
      nlmsghdr header;
      int error;
    } answer{};
    if (recv(socket_.get(), &answer, sizeof answer, MSG_DONTWAIT) >= 0) {
      if (error == 0 && answer.header.nlmsg_type == NLMSG_ERROR) error = -answer.error;
    } else if (errno == ENOBUFS) {
      // There were more errors than the socket holds.
      error = errno;
    } else {
      return error;
    }
  }
}

}  // namespace swarm::links
