using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lutra.Abstractions.Text;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Failures;

/// <summary>The reported failures of one client's background work, for its health check, and where reports go. Thread-safe.</summary>
internal sealed class ClientFailures
{
    private static readonly ConditionalWeakTable<object, ClientFailures> All = [];

    private readonly ConcurrentDictionary<FailureReporter, string> reported = [];

    /// <param name="log">Takes the reports of work that has no log or callback of its own. Null: standard error.</param>
    public ClientFailures(TimeProvider time, Action<LutraFailureReport>? log)
    {
        Time = time;
        Log = log ?? WriteToStandardError;
        Watches = new FailureReporter(this, "Watches receive no changes for now.", "Watches receive changes again.");
    }

    public TimeProvider Time { get; }

    public Action<LutraFailureReport> Log { get; }

    /// <summary>Null unless the client is attached and has servers.</summary>
    public IRemoteClient? Remote { get; private set; }

    /// <summary>A client can have thousands of watches, which fail together, so they share one report.</summary>
    public FailureReporter Watches { get; }

    /// <summary>A message for each failure that was reported and has not ended.</summary>
    public IEnumerable<string> Current => reported.Values.Order(StringComparer.Ordinal);

    public static ClientFailures Of(ILutraClient client) => Find(client);

    public static ClientFailures Of(ILutraHistory history) => Find(history);

    public static void WriteToStandardError(LutraFailureReport report) =>
        Console.Error.WriteLine($"Lutra: {PrintableText.Of(report.Message)}");

    /// <summary>Makes this the result of <c>Of</c> for a client and its history. Other clients report to standard error.</summary>
    public void AttachTo(ILutraClient client)
    {
        Remote = client as IRemoteClient;
        All.AddOrUpdate(client, this);
        All.AddOrUpdate(client.History, this);
    }

    public void Set(FailureReporter work, string message) => reported[work] = message;

    public void Remove(FailureReporter work) => reported.TryRemove(work, out _);

    private static ClientFailures Find(object owner) => All.GetValue(owner, static _ => new ClientFailures(TimeProvider.System, log: null));
}
