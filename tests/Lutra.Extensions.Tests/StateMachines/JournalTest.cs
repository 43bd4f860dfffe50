using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>Opens copies of a journal under a prefix of its own, and disposes them.</summary>
public abstract class JournalTest(RunningStore running) : IAsyncDisposable
{
    /// <summary>Every second batch asks for a snapshot, while the state is small.</summary>
    protected const int Often = 1;

    protected const int Never = int.MaxValue;

    private readonly List<IAsyncDisposable> opened = [];

    private Action? closing;

    protected string Prefix { get; } = $"machines/{Guid.NewGuid():N}/";

    protected RunningStore Store => running;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);

        // A final snapshot may wait seconds for earlier processes.
        closing?.Invoke();
        foreach (var each in Enumerable.Reverse(opened))
            await each.DisposeAsync();
    }

    private protected static async Task<string> EntriesAsync<T>(Replicated<T, string, int> copy)
        where T : Journal, new() => await copy.ReadAsync(state => string.Join(' ', state.Entries));

    private protected static async Task<string> FailureAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<StateMachineException>(call)).Message;

    private protected T Keep<T>(T disposable)
        where T : IAsyncDisposable
    {
        lock (opened)
            opened.Add(disposable);
        return disposable;
    }

    private protected Task<Replicated<Journal, string, int>> OpenAsync(ILutraClient? client = null, int snapshotAfterBytes = Never) =>
        OpenAsync<Journal>(new() { SnapshotAfterBytes = snapshotAfterBytes }, client);

    /// <summary>The copy takes snapshots only by size, so that the test decides when.</summary>
    private protected async Task<Replicated<T, string, int>> OpenAsync<T>(StateMachineOptions options, ILutraClient? client = null)
        where T : class, IStateMachine<string, int>, new()
    {
        options.SnapshotAfter = Timeout.InfiniteTimeSpan;
        var copy = Keep(await (client ?? Store.Node).ReplicateAsync<T, string, int>(Prefix, options));
        lock (opened)
            closing += copy.Status.Close;
        return copy;
    }

    /// <summary>Submits dots until a snapshot has all earlier commands.</summary>
    private protected async Task SnapshotAsync<T>(Replicated<T, string, int> copy, ILutraClient? client = null)
        where T : class, IStateMachine<string, int>, new()
    {
        var position = (await (client ??= Store.Node).GetAsync(Prefix + "log/tail"))!.Version;
        await Poll.UntilAsync(async () =>
            await copy.SubmitAsync(".") > 0 && SnapshotHead.Decode(await client.GetAsync(Prefix + "log/head"))!.Position >= position);
    }
}
