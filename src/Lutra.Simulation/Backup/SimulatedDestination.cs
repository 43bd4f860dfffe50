using System.Text;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Platform;

namespace Lutra.Simulation.Backup;

/// <summary>A backup destination in memory. Every call completes at once, so the code that blocks on it can run in an event.</summary>
internal sealed class SimulatedDestination : IBackupDestination
{
    public const string Fault = "an injected fault of the destination";

    private (int Puts, int Gets, int Lists, int Deletes) requests;

    public string Location { get; init; } = "bucket";

    public SortedDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>The key of the nodes that have no key file; null: none.</summary>
    public BackupKey? Key { get; set; }

    /// <summary>Decides whether a request for this name or prefix fails.</summary>
    public Predicate<string> Fails { get; set; } = _ => false;

    /// <summary>The label of the node whose requests these are.</summary>
    public string? Caller { get; set; }

    /// <summary>The labels of the nodes whose requests all fail.</summary>
    public HashSet<string> UnreachableFrom { get; } = [];

    /// <summary>The labels of the nodes that have listed the parts of base copies, as every survey does.</summary>
    public HashSet<string> SurveyedBy { get; } = [];

    /// <summary>Called with the name before an object is written, or deleted (true).</summary>
    public Action<string, bool> Changing { get; set; } = (_, _) => { };

    /// <summary>Receives the effect of a failed upload, which may still happen later.</summary>
    public Action<Action>? Delayed { get; set; }

    /// <summary>The highest log index that any node is known to have applied. It stands in for a linearizable read.</summary>
    public ulong AppliedMax { get; set; }

    /// <summary>How many requests a bucket would have received, not counting the further pages of long listings.</summary>
    public (int Puts, int Gets, int Lists, int Deletes) Requests => requests;

    /// <summary>Reads without faults, as from another machine.</summary>
    public Archive Reader => new(Copy(), Key, new Random(0), default);

    /// <summary>Temporary files in memory.</summary>
    public static ReplayContext Scratch(Action<string>? warn = null) => new(_ => new MemoryDirectory(), _ => { }, warn ?? (_ => { }));

    /// <summary>The name of a simulated key file is its content.</summary>
    public BackupKey? KeyOf(BackupOptions options) => options.KeyFile is { } name ? new BackupKey(Encoding.UTF8.GetBytes(name)) : Key;

    /// <summary>The objects as they are now.</summary>
    public SimulatedDestination Copy()
    {
        var copy = new SimulatedDestination { Key = Key };
        foreach (var (name, content) in Objects)
            copy.Objects.Add(name, content);
        return copy;
    }

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var stored = content.ToArray();
        requests.Puts++;
        Changing(name, false);
        if (IsFailing(name))
        {
            Delayed?.Invoke(() => Objects[name] = stored);
            throw new IOException(Fault);
        }

        Objects[name] = stored;
        return Task.CompletedTask;
    }

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken)
    {
        requests.Gets++;
        return IsFailing(name) ? throw new IOException(Fault) : Task.FromResult(Objects.GetValueOrDefault(name)?.ToArray());
    }

    public IAsyncEnumerable<BackupObject> ListAsync(string prefix, string after, CancellationToken cancellationToken)
    {
        requests.Lists++;
        if (IsFailing(prefix))
            throw new IOException(Fault);
        if (Caller is not null && prefix.EndsWith(BaseCopy.PartsDirectory, StringComparison.Ordinal))
            SurveyedBy.Add(Caller);
        return Objects.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(each.Key, after) > 0)
            .Select(each => new BackupObject(each.Key, each.Value.Length)).ToArray().ToAsyncEnumerable();
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => DeleteManyAsync([name], cancellationToken);

    public Task DeleteManyAsync(IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        requests.Deletes++;
        foreach (var name in names)
        {
            Changing(name, true);
            if (IsFailing(name))
                throw new IOException(Fault);
            Objects.Remove(name);
        }

        return Task.CompletedTask;
    }

    private bool IsFailing(string name) => (Caller is not null && UnreachableFrom.Contains(Caller)) || Fails(name);
}
