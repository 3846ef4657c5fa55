#include "base/text_file.h"

#include <bit>
#include <boost/locale/encoding_utf.hpp>
#include <cstring>

namespace swarm::base {

std::string TextOfFile(std::string_view bytes) {
  if (!bytes.starts_with("\xFF\xFE") && !bytes.starts_with("\xFE\xFF"))
    return std::string(bytes.substr(bytes.starts_with("\xEF\xBB\xBF") ? 3 : 0));
  std::u16string units(bytes.size() / 2, u'\0');
  std::memcpy(units.data(), bytes.data(), 2 * units.size());
  if (units.front() != u'\uFEFF') {
    for (char16_t& unit : units) unit = std::byteswap(unit);
  }
  return boost::locale::conv::utf_to_utf<char>(units.substr(1));
}

}  // namespace swarm::base
