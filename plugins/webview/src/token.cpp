#include "token.h"

#include <array>
#include <utility>

#include "base/encoding.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "swarm/files.h"

namespace swarm::webview {
namespace {

constexpr std::size_t kShortestToken = 16;

}  // namespace

std::string NewToken(Random& random) {
  std::array<std::byte, 24> bytes{};
  random.Fill(bytes);
  return base::EncodeHex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

Result<std::string> ReadToken(InstanceContext& context) {
  FileSystem& files = context.runtime().files();
  std::string path = context.settings().GetString("token_file");
  const bool own = path.empty();
  if (own) path = context.node().state_dir + "/webview-token";
  Result<std::string> text = ReadFile(files, path);
  if (own && text.status().code() == Code::kNotFound) {
    text = NewToken(*context.runtime().NewRandom());
    // A manager must also start on a full disk.
    if (const Status saved = WriteFileAtomically(files, path, *text + "\n", 0600); !saved.ok()) {
      context.logger().Warn("the web view's login token cannot be saved, so it ends with swarmd",
                            {{"error", saved.message()}});
      return text;
    }
  }
  if (!text.ok()) return text.status().WithContext("token_file");
  std::string token(base::Trim(base::TextOfFile(*text)));
  if (!own && token.contains('\0'))
    return Status(Code::kInvalidArgument,
                  "token_file: " + path + " has zero bytes; save it as UTF-8");
  // A power cut can leave a file of zeros, which anybody could guess.
  if (token.size() < kShortestToken || token.contains('\0')) {
    return Status(Code::kInvalidArgument,
                  "token_file: " + path + " must contain at least " +
                      std::to_string(kShortestToken) +
                      " characters, so that the token cannot be guessed" +
                      (own ? "\nhint: remove the file, and the manager creates a new token" : ""));
  }
  context.logger().Info("the web view's login token is in this file", {{"file", path}});
  return token;
}

}  // namespace swarm::webview
