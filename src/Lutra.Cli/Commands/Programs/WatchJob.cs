using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Unicode;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Runs a command whenever a key or prefix differs from the state that the command last succeeded with.</summary>
internal sealed class WatchJob(ILutraClient client, string key, bool isPrefix, WatchInput input)
{
    private const int RetrySecondsMax = 60;

    private readonly BinaryKeyNotes binary = new();
    private readonly KeyRange range = isPrefix ? new StoredSettings(key, default, []).Range : KeyRange.Single(TextFormat.ToBytes(key));

    /// <summary>Ends only by a signal, or if the first read fails.</summary>
    public async Task<ExitCode> RunAsync(Supervisor supervisor)
    {
        var state = await ReadAsync(supervisor.Stopping);
        if (isPrefix && state.Keys.IsEmpty)
            ErrorOutput.Note($"The prefix {SettingNames.Quote(KeyFolder.Of(key))} has no keys yet.");
        using var bursts = new ChangeBursts(client, [range]);
        for (var retrySeconds = 0; ;)
        {
            var failure = await TryRunAsync(supervisor, state);
            supervisor.Stopping.ThrowIfCancellationRequested();
            retrySeconds = failure is null ? 0 : Math.Clamp(retrySeconds * 2, 1, RetrySecondsMax);
            if (failure is not null)
                ErrorOutput.Note($"The command {failure}. It runs again within {retrySeconds}s.");
            var (done, timeout) = (state, failure is null ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(retrySeconds));
            do
                state = await bursts.ReadNextAsync(ReadAsync, timeout, supervisor.Stopping);
            while (failure is null && state.HasSameContent(done));
        }
    }

    private static bool FitsJson(KeyValue found) =>
        Utf8.IsValid(found.Key.Span) && Utf8.IsValid(found.Value.Span) && found.Key.Span.Count((byte)'/') < SettingsNode.DepthMax;

    // Returns what went wrong, or null.
    private async Task<string?> TryRunAsync(Supervisor supervisor, State state)
    {
        var variables = new Dictionary<string, string>
        {
            ["LUTRA_WATCH_REVISION"] = $"{state.Revision.Value}",
            ["LUTRA_WATCH_COUNT"] = $"{state.Keys.Length}",
        };
        try
        {
            var code = await supervisor.RunAsync(new JobOptions(variables, JobOptions.DefaultGrace) { Input = InputOf(state) });
            return code == ExitCode.Ok ? null : $"exited with code {(int?)code}";
        }
        catch (Win32Exception failure)
        {
            return $"could not be started: {failure.Message.TrimEnd('.')}";
        }
    }

    private ReadOnlyMemory<byte> InputOf(State state)
    {
        if (!isPrefix)
            return state.Keys is [var only] ? only.Value : default;
        if (state.Keys.FirstOrDefault(found => !FitsJson(found)) is { } unfit)
            ErrorOutput.Note($"The input lacks keys that are binary or nested too deep, such as {ResultWriter.Text(unfit.Key.Span)}.");
        var settings = new StoredSettings(key, state.Revision, state.Keys.Where(FitsJson));
        return JsonSettings.Write(settings.ToTree(), indented: false, input.IsTyped);
    }

    private async Task<State> ReadAsync(CancellationToken cancellationToken)
    {
        if (isPrefix)
        {
            var stored = await StoredSettings.ReadAsync(client, key, default, default, cancellationToken, skipping: binary.Add);
            return new State(stored.Revision, [.. stored.Keys.Select(input.Secrets.Decrypt)]);
        }

        var found = await client.RangeAsync(new RangeOperation(range), default, cancellationToken);
        return new State(found.Revision, [.. found.KeyValues.Select(input.Secrets.Decrypt)]);
    }

    private sealed record State(Revision Revision, ImmutableArray<KeyValue> Keys)
    {
        public bool HasSameContent(State other) =>
            Keys.Length == other.Keys.Length && Keys.Zip(other.Keys)
                .All(pair => Content.Same(pair.First.Key, pair.Second.Key) && Content.Same(pair.First.Value, pair.Second.Value));
    }
}
