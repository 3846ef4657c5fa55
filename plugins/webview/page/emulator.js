// Gives xterm.js 3 and 5 one interface.

// Debian has xterm.js as CommonJS modules. The build collects them, and the returned function runs one.
function loader(modules) {
  const loaded = {};
  const load = (path) => {
    if (!loaded[path]) {
      const module = loaded[path] = {exports: {}};
      const require = (name) => load(new URL(name + '.js', 'file://' + path).pathname);
      modules[path](module, module.exports, require);
    }
    return loaded[path].exports;
  };
  return load;
}

function version3(load, options) {
  const Terminal = load('/xterm/lib/xterm.js');
  const terminal = new Terminal(options);
  return {
    terminal,
    fit: () => load('/xterm/lib/addons/fit/fit.js').fit(terminal),
    onData: (listener) => terminal.on('data', listener),
    onResize: (listener) => terminal.on('resize', listener),
    disableInput: () => terminal.setOption('disableStdin', true),
    write: (text) => terminal.write(text),
    queued: () => terminal._core.writeBuffer.length,
  };
}

function version5(load, options) {
  const {Terminal} = load('/xterm/lib/xterm.js');
  const {CanvasAddon} = load('/xterm-addon-canvas/lib/xterm-addon-canvas.js');
  const {FitAddon} = load('/xterm-addon-fit/lib/xterm-addon-fit.js');
  const terminal = new Terminal(options);
  const fitter = new FitAddon();
  terminal.loadAddon(fitter);
  // The default renderer needs inline styles, which the content security policy forbids. An addon that
  // the terminal owns would bring that renderer back at the end, so this one is only activated.
  new CanvasAddon().activate(terminal);
  let queued = 0;
  return {
    terminal,
    fit: () => fitter.fit(),
    onData: (listener) => terminal.onData(listener),
    onResize: (listener) => terminal.onResize(listener),
    disableInput: () => terminal.options.disableStdin = true,
    write: (text) => {
      ++queued;
      terminal.write(text, () => --queued);
    },
    queued: () => queued,
  };
}

// Returns xterm.js's `terminal`, and a function for each thing in which the versions differ.
export async function makeEmulator(options) {
  const {version, modules} = await import('./xterm.js');
  if (!version) {
    throw new Error('There is no terminal, because swarmd was built without xterm.js. ' +
                    'Use swarmctl exec, or install node-xterm and build again.');
  }
  return (version === 3 ? version3 : version5)(loader(modules), options);
}
