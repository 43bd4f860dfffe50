using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Transport.Port;

/// <summary>Listens on an address that another program still has, as soon as that is allowed and possible.</summary>
internal sealed class LateListener : IConnectionListener
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource unbound = new();
    private readonly Task<IConnectionListener?> bound;

    /// <param name="bind">Throws while the address is in use or belongs to another machine.</param>
    /// <param name="log">Receives a line when it listens, and for each new reason why it cannot.</param>
    public LateListener(EndPoint endpoint, Func<bool> mayBind, Func<ValueTask<IConnectionListener>> bind, Action<string> log)
    {
        EndPoint = endpoint;
        bound = BindAsync(mayBind, bind, log);
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await bound is { } listener ? await listener.AcceptAsync(cancellationToken) : null;

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await unbound.CancelAsync();
        if (await bound is { } listener)
            await listener.UnbindAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await unbound.CancelAsync();
        if (await bound is { } listener)
            await listener.DisposeAsync();
    }

    private async Task<IConnectionListener?> BindAsync(Func<bool> mayBind, Func<ValueTask<IConnectionListener>> bind, Action<string> log)
    {
        for (string? reason = null; !unbound.IsCancellationRequested;)
        {
            try
            {
                if (mayBind())
                {
                    var listener = await bind();
                    log($"Listening on {EndPoint} too.");
                    return listener;
                }
            }
            catch (Exception taken) when (taken is AddressInUseException or SocketException)
            {
                if (taken.Message != reason)
                    log($"Waiting to listen on {EndPoint}: {taken.Message.TrimEnd('.')}.");
                reason = taken.Message;
            }

            await Task.Delay(RetryInterval, unbound.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }
}
