using System.Net;
using System.Net.Sockets;
using Lutra.Tls;

namespace Lutra.Client.Tests.Connections;

public sealed class HostConnectorTests
{
    private static readonly IPAddress First = IPAddress.Parse("2001:db8::1");
    private static readonly IPAddress Second = IPAddress.Parse("192.0.2.1");

    private readonly List<Connection> made = [];

    [Fact]
    public async Task A_silent_address_is_overtaken_by_the_next()
    {
        var connection = await RaceAsync(TimeSpan.FromMilliseconds(1), (First, Outcome.Silent), (Second, Outcome.Connects));
        Assert.Equal(Second, connection.Address);
        Assert.All(made, other => Assert.True(other == connection || other.WasCancelled));
    }

    [Fact]
    public async Task After_a_refusal_the_next_address_is_tried_at_once()
    {
        var connection = await RaceAsync(Timeout.InfiniteTimeSpan, (First, Outcome.Refuses), (Second, Outcome.Connects));
        Assert.Equal(Second, connection.Address);
    }

    [Fact]
    public async Task A_connection_that_is_reset_at_once_still_has_its_address()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = (IPEndPoint)listener.LocalEndpoint;
        using var socket = await HostConnector.ConnectAsync("127.0.0.1", address.Port, static _ => { }, TestContext.Current.CancellationToken);
        (await listener.AcceptSocketAsync(TestContext.Current.CancellationToken)).Close(timeout: 0);
        Assert.True(socket.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        Assert.Equal(address, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task The_most_informative_failure_is_reported()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(() => RaceAsync(Timeout.InfiniteTimeSpan, (First, Outcome.Refuses), (Second, Outcome.HasNoRoute)));
        Assert.Equal(SocketError.NetworkUnreachable, failure.SocketErrorCode);
    }

    [Fact]
    public async Task Silent_addresses_last_until_the_caller_cancels()
    {
        using var stop = new CancellationTokenSource();
        var race = RaceAsync(TimeSpan.FromMilliseconds(1), stop.Token, (First, Outcome.Silent), (Second, Outcome.Silent));
        await Poll.UntilAsync(() => made.Count >= 2);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race);
    }

    [Fact]
    public void Families_alternate_beginning_with_the_resolvers_choice()
    {
        IPAddress[] resolved = [.. new[] { "2001:db8::1", "2001:db8::2", "192.0.2.1", "2001:db8::3" }.Select(IPAddress.Parse)];
        Assert.Equal(["2001:db8::1", "192.0.2.1", "2001:db8::2", "2001:db8::3"], HostConnector.Interleave(resolved).Select(address => address.ToString()));
    }

    [Fact]
    public async Task A_server_on_one_of_localhosts_addresses_is_found()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = await HostConnector.ConnectAsync("localhost", ((IPEndPoint)listener.LocalEndpoint).Port, socket => socket.NoDelay = true, TestContext.Current.CancellationToken);
        Assert.True(socket.Connected);
    }

    private Task<Connection> RaceAsync(TimeSpan delay, params (IPAddress Address, Outcome Outcome)[] hosts) =>
        RaceAsync(delay, TestContext.Current.CancellationToken, hosts);

    private Task<Connection> RaceAsync(TimeSpan delay, CancellationToken stop, params (IPAddress Address, Outcome Outcome)[] hosts) =>
        HostConnector.RaceAsync([.. hosts.Select(host => host.Address)], (address, cancelled) => ConnectAsync(address, hosts.First(host => host.Address == address).Outcome, cancelled), delay, stop);

    private async Task<Connection> ConnectAsync(IPAddress address, Outcome outcome, CancellationToken cancelled)
    {
        var connection = new Connection(address);
        lock (made)
            made.Add(connection);
        cancelled.Register(() => connection.WasCancelled = true);
        switch (outcome)
        {
            case Outcome.Refuses: throw new SocketException((int)SocketError.ConnectionRefused);
            case Outcome.HasNoRoute: throw new SocketException((int)SocketError.NetworkUnreachable);
            case Outcome.Silent: await Task.Delay(Timeout.InfiniteTimeSpan, cancelled); break;
        }

        return connection;
    }

    private enum Outcome
    {
        Connects,
        Refuses,
        HasNoRoute,
        Silent,
    }

    private sealed class Connection(IPAddress address) : IDisposable
    {
        public IPAddress Address => address;

        public bool WasCancelled { get; set; }

        public void Dispose()
        {
        }
    }
}
