import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** Passes TCP connections on to one port. */
export class Proxy implements Disposable {
  /** Whether bytes that would pass now are lost, with the rest of their connection, and without notice. */
  swallows: (caller: Socket, isResponse: boolean) => boolean | Promise<boolean> = () => false;
  port = 0;
  readonly #server = createServer();
  readonly #callers = new Set<Socket>();

  static async start(host: string, target: number): Promise<Proxy> {
    const proxy = new Proxy();
    proxy.#server.on('connection', caller => proxy.#pass(caller, connect(target, host)));
    await once(proxy.#server.listen(0, host), 'listening');
    proxy.port = (proxy.#server.address() as AddressInfo).port;
    return proxy;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#callers.forEach(caller => caller.destroy());
  }

  #pass(caller: Socket, target: Socket): void {
    this.#callers.add(caller);
    let isBroken = false;
    for (const [from, to] of [[caller, target], [target, caller]] as const) {
      from.setNoDelay().on('error', () => {});
      from.on('data', async bytes => {
        from.pause();
        if (!isBroken && await this.swallows(caller, from === target)) isBroken = true;
        if (!isBroken) to.write(bytes);
        else target.destroy();
        from.resume();
      });
      from.on('close', () => {
        if (!isBroken || from === caller) to.end();
        if (from === caller) this.#callers.delete(caller);
      });
    }
  }
}
