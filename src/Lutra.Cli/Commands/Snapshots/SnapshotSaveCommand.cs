using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Keyspace.Snapshots;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>Saves a snapshot of a running cluster. The file is verified and synced before it gets its name.</summary>
internal sealed class SnapshotSaveCommand : ClientCommand
{
    private readonly Argument<string> file = SnapshotCommand.FileArgument("The output file; - is standard output");
    private readonly Option<bool> local = new("--local") { Description = "Take the state of this server without confirming with a majority; it may be outdated" };
    private readonly Option<bool> force = new("--force") { Description = "Replace an existing file" };

    public SnapshotSaveCommand()
        : base("save", "Saves the whole store at one revision to a file, without blocking writes")
    {
        Add(file);
        Add(local);
        Add(force);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        try
        {
            var options = new ReadOptions(parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable);
            var path = parsed.GetRequiredValue(file);
            var pieces = client.SnapshotAsync(options, cancellationToken);
            if (OutputFile.IsStream(path))
                return await SaveToStreamAsync(pieces, path);
            var target = new SnapshotFile(path);
            if (target.Exists && !parsed.GetValue(force))
                throw new LutraException(LutraError.InvalidArgument, $"{target.Path} already exists. Specify another file, or use --force to replace it.");
            using var saved = await target.SaveAsync(written =>
                TransferProgress.ShowAsync("save", 1, moved => ReceiveAsync(pieces, written, moved)));
            writer.Write(
                SnapshotFile.Json(target.Path, saved),
                $"Saved {target.Path}: revision {saved.Header.Revision}, {Plural.Of(saved.KeyCount, "key")}, "
                + $"{Plural.Of(saved.LeaseCount, "lease")}, {SnapshotFile.Size(saved.LengthBytes)}.");
            if (!writer.IsJson && options.Consistency == Consistency.Local)
                Console.Out.WriteLine(SnapshotRecency.Describe(saved.LogTimeMillis, saved.Header.CreatedMillis));
            return ExitCode.Ok;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            ErrorOutput.Write($"{fault.Message}. No snapshot was saved.");
            return ExitCode.Error;
        }
    }

    // A pipe or a device cannot be read back, so the reader has to verify the snapshot.
    private static async Task<ExitCode> SaveToStreamAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, string path)
    {
        try
        {
            var bytes = 0L;
            var output = OutputFile.OpenStream(path);
            var isTerminal = output == StandardStreams.Output && !Console.IsOutputRedirected;
            if (isTerminal && !ControllingTerminal.IsOutputRaw)
                throw new LutraException(LutraError.InvalidArgument, "A terminal would corrupt the snapshot. Use a pipe or a file.");
            await foreach (var piece in pieces)
            {
                await output.WriteAsync(piece);
                bytes += piece.Length;
            }

            if (output != StandardStreams.Output)
                await output.DisposeAsync();

            // A terminal would append the hint to the snapshot.
            if (isTerminal)
                return ExitCode.Ok;
            ErrorOutput.Hint($"Saved {SnapshotFile.Size(bytes)}. To verify it and see how recent it is, use: lutra snapshot inspect FILE");
            return ExitCode.Ok;
        }
        catch (IOException fault)
        {
            ErrorOutput.Write($"{path} cannot be written: {fault.Message}");
            return ExitCode.Error;
        }
    }

    private static async Task<long> ReceiveAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, IFile target, Action<double> moved)
    {
        var offset = 0L;
        SnapshotHeader? header = null;
        await foreach (var piece in pieces)
        {
            target.Write(piece.Span, offset);
            offset += piece.Length;
            if (header is null && offset >= SnapshotHeader.SizeBytes)
                header = ReadHeader(target);
            // The expected size is an estimate, so the bar stops short of the end.
            moved(header is { EstimatedBytes: > 0 } known ? Math.Min(0.99, (double)offset / known.EstimatedBytes) : 0);
        }
        moved(1);
        return offset;
    }

    private static SnapshotHeader ReadHeader(IFile target)
    {
        Span<byte> bytes = stackalloc byte[SnapshotHeader.SizeBytes];
        var read = target.Read(bytes, 0);
        return SnapshotHeader.Read(bytes[..read], target.Path);
    }
}
