using System.Diagnostics;
using System.Globalization;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Following;

/// <summary>One node with little memory copies a large etcd that is being written to, compares the hashes, and takes over.</summary>
internal static class LargeSourceBench
{
    // etcd's database, its snapshot in the follower's directory, the follower's store, and both logs.
    private const int DiskCopies = 4;

    /// <param name="options"><c>--megabytes</c> (8000) and <c>--memory-limit</c> in MiB (512).</param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (megabytes, limit) = (Math.Max(1, options.Number("megabytes", 8000)), options.Number("memory-limit", 512));
        options.RefuseUnknown();
        using var directory = new DataDirectory();
        if (new DriveInfo(directory.Path).AvailableFreeSpace < DiskCopies * 1_000_000L * megabytes)
        {
            await Console.Error.WriteLineAsync($"This needs {DiskCopies * megabytes} MB of free space in {AppContext.BaseDirectory}.");
            return 1;
        }

        // By default etcd keeps 100,000 entries in memory and in its log, which would be all of the data.
        await using var etcd = await new Deployment(Nodes: 1, RoundTripMillis: 0).StartEtcdAsync(directory.Path, "--snapshot-count=2000");
        await FollowSteps.FillAsync(etcd, megabytes);
        Print($"etcd's database has {new FileInfo($"{etcd.DataDirectory(0)}/member/snap/db").Length / 1e9:0.00} GB.");

        var clock = Stopwatch.StartNew();
        await using var follower = FollowSteps.StartFollower(lutra, etcd, nodes: 1, $"--memory-limit={limit}MiB");
        using var ended = new CancellationTokenSource();
        var writing = MovingWriter.RunAsync(etcd, follower, ended.Token);
        try
        {
            await FollowSteps.UntilReportsAsync(follower, "lag", printsLog: true);
            Print($"Copied after {clock.Elapsed.TotalSeconds:0} s, with {follower.CpuTime.TotalSeconds:0} s of CPU.");
            Console.Write(await Programs.RunAsync(lutra, "follow", "takeover", "--yes", $"--endpoints={follower.Endpoints}"));
            var (stall, pause) = await writing;
            Print($"From etcd's last write to Lutra's first: {pause.TotalSeconds:0.00} s.");
            Print($"The longest wait for a write to etcd before that: {stall.TotalSeconds:0.0} s.");
            Print($"Lutra's peak memory: {follower.PeakBytes >> 20} MiB, with a limit of {limit} MiB.");
            return 0;
        }
        finally
        {
            await ended.CancelAsync();
        }
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
