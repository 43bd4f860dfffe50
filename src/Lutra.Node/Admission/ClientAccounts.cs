using System.Collections.Concurrent;
using Lutra.Storage.Measures;

namespace Lutra.Node.Admission;

/// <summary>
/// The memory and processor time that a node has for its clients, with an account for each connection. A call reserves from
/// <see cref="Requests"/>, <see cref="Work"/> and <see cref="Responses"/> in this order, so calls cannot deadlock. What cannot wait,
/// such as the headers of an open stream, is charged to <see cref="Streams"/> instead. Thread-safe.
/// </summary>
internal sealed class ClientAccounts
{
    private readonly ConcurrentDictionary<ClientAccount, bool> open = [];

    /// <param name="options">Fitted to the memory limit.</param>
    /// <param name="applyDelay">See <see cref="WriteWindow"/>.</param>
    public ClientAccounts(LutraNodeOptions options, TimeProvider? time = null, Func<TimeSpan>? applyDelay = null)
    {
        time ??= TimeProvider.System;
        Options = options;
        Time = time;
        Limits = new AdmissionLimits(options);
        Requests = new ReservationPool(Limits.RequestPoolBytes, time);
        Writes = new WriteWindow(Limits.WritePoolBytes, time, applyDelay ?? (static () => TimeSpan.Zero));
        Work = new ReservationPool(Limits.WorkPoolBytes, time);
        Responses = new ReservationPool(Limits.ResponsePoolBytes, time);
        Snapshots = new ReservationPool(Limits.SnapshotPoolBytes, time);
        Streams = new StreamPool(Limits.StreamPoolBytes, time, () => All);
        Loads = new ClientLoads(time);
        Embedded = Open("in-process");
        Embedded.IsClientConnection = false;
    }

    public LutraNodeOptions Options { get; }

    public AdmissionLimits Limits { get; }

    public TimeProvider Time { get; }

    public ReservationPool Requests { get; }

    public WriteWindow Writes { get; }

    public ReservationPool Work { get; }

    public ReservationPool Responses { get; }

    public ReservationPool Snapshots { get; }

    public StreamPool Streams { get; }

    public SliceScheduler Slices { get; } = new(Environment.ProcessorCount);

    /// <summary>For hashes, samples and etcd's snapshots. A slice of those makes so many lookups that it can take seconds.</summary>
    public SliceScheduler Maintenance { get; } = new(Environment.ProcessorCount);

    /// <summary>For sending large events. That is a fraction of a slice's work, and must not wait for slices that read the disk.</summary>
    public SliceScheduler EventTurns { get; } = new(4 * Environment.ProcessorCount);

    /// <summary>Called before each reservation and slice, so that the process can collect garbage first, which no account covers.</summary>
    public Action? Allocating { get; set; }

    /// <summary>The account of the program that embeds the node.</summary>
    public ClientAccount Embedded { get; }

    public ClientLoads Loads { get; }

    public ICollection<ClientAccount> All => open.Keys;

    /// <summary>The open accounts, without <see cref="Embedded"/>.</summary>
    public int Connections => open.Count - 1;

    /// <summary>Counts the calls that were refused because of overload.</summary>
    public Counter Refused { get; } = new();

    /// <summary>Connections that were closed because of the connection limit or the memory limit.</summary>
    public Counter RefusedConnections { get; } = new();

    /// <summary>Counts how often running calls were aborted to free memory.</summary>
    public Counter Dropped { get; } = new();

    /// <summary>Dispose the account when its connection has ended.</summary>
    public ClientAccount Open(string address)
    {
        var client = new ClientAccount(this, address);
        open[client] = true;
        return client;
    }

    /// <inheritdoc cref="ClientLoads.Report"/>
    public IReadOnlyList<ClientReport> Report() => Loads.Report(All);

    public void Close(ClientAccount client) => open.TryRemove(client, out _);
}
