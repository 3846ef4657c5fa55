// A headless Chromium with one tab, driven through the DevTools protocol as a person would drive
// it.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/fd.h"
#include "support/process.h"

namespace swarm::test {

// Its functions throw if the browser does not answer.
class Browser {
 public:
  static bool Installed();

  Browser();
  // Fails the test if a script has thrown, or if the content security policy has blocked anything.
  ~Browser();

  // Loads the page from scratch.
  void Open(const std::string& url);
  // Returns the value of a JavaScript expression.
  nlohmann::json Evaluate(const std::string& expression);
  // Returns the visible text of the first element that matches, or an empty text.
  std::string Text(const std::string& selector = "body");
  // Waits until Text(selector) contains `text`, and otherwise fails the test.
  bool Shows(const std::string& text, const std::string& selector = "body");
  // Waits for a visible link or button with this text, gives it the focus and presses Enter.
  bool Press(const std::string& text);
  // Types into the element that has the focus.
  void Type(const std::string& text);
  void PressEnter();
  void SetWidth(int pixels);

 private:
  nlohmann::json Call(const std::string& method, nlohmann::json parameters);
  nlohmann::json ReadMessage();
  void PressKey(const std::string& text, int key_code);

  TemporaryFolder folder_;
  base::Fd commands_;
  base::Fd answers_;
  std::unique_ptr<Process> process_;
  std::string unread_;
  std::string session_;
  int last_id_ = 0;
  std::vector<std::string> errors_;
};

}  // namespace swarm::test
