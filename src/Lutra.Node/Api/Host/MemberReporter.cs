using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Storage.Files;
using Lutra.Tls;

namespace Lutra.Node.Api.Host;

/// <summary>Writes the node's <see cref="MemberReport"/>, with or without a server. Outlives restarts of the host. Thread-safe.</summary>
internal sealed class MemberReporter(LutraNodeOptions options, ClientAccounts clients)
{
    // A slow link empties the buffers of a socket in less time.
    private static readonly TimeSpan DownloadStalledAfter = TimeSpan.FromSeconds(20);

    private readonly long startedAt = clients.Time.GetTimestamp();

    /// <summary>Adds what only the node's server knows to a report for a peer. The flag: the report is for root.</summary>
    public Action<MemberReport, bool>? AddServerSections { get; set; }

    /// <summary>The report without the server's sections. Reads files, so it must not run on the loop.</summary>
    public MemberReport Create(NodeHost host, NodeStatus status, NodeReport metrics, bool isForRoot)
    {
        var report = MemberReportSections.Create(status, clients.Time.GetUtcNow(), clients.Time.GetElapsedTime(startedAt));
        report.AddLimit(CapacityWarning.OfLimit(
            "requests in progress", Math.Max(metrics.Writes.Waiting, metrics.Reads.Waiting), options.RequestsMax,
            "Spread the clients over more nodes."));
        report.AddMetrics(metrics);
        report.AddBackup(metrics, isForRoot);
        report.Following = host.Following.Report(isForRoot);
        if (report.Following is not null && SavedCopies.Of(options)?.List() is [_, ..] saved)
            report.SavedCopies = isForRoot ? saved : [.. saved.Select(path => Path.GetFileName(path))];
        var tls = host.Tls as PeerTls;
        foreach (var credentials in tls?.VerifiedCredentials ?? [])
        {
            var advertised = tls!.MustCoverHost(credentials) ? options.EffectivePeerAddress : null;
            report.AddCertificates(credentials, advertised, forPeers: true, isForRoot);
        }

        var disk = MeasureDisk();
        report.DiskFree = disk?.FreeBytes;
        report.DiskTotal = disk?.TotalBytes;
        report.LastSnapshot = host.Snapshots.Record.Whole;
        report.UnfinishedSnapshot = host.Snapshots.Record.CutOff;
        report.StalledSnapshots = [.. clients.Snapshots.StalledTransfers(DownloadStalledAfter)
            .Select(transfer => new ReportedDownload(transfer.For, isForRoot ? transfer.Client.Address : null))];

        var loads = clients.Report();
        report.Throttled = loads.Sum(client => client.Load[LoadCount.Throttled]);
        report.Dropped = loads.Sum(client => client.Load[LoadCount.Dropped]);
        report.FailedLogins = host.Users.FailedLogins.Describe(clients.Time, isForRoot);
        report.HistoryBytesMax = host.HistoryLimits.Bytes;
        report.HistoryCutEarly = host.HistoryCutEarly;
        report.Settings = new ReportedSettings
        {
            HeartbeatIntervalMillis = options.HeartbeatIntervalMillis,
            ElectionTimeoutMillis = options.ElectionTimeoutMillis,
            AutoMembership = options.AutoMembership,
            HistoryRetention = host.HistoryLimits.Age?.ToString()
                ?? (options.HistoryRetentionRevisions > 0 ? $"{options.HistoryRetentionRevisions} revisions" : "none"),
            HistoryRetentionBytes = options.HistoryRetentionBytes,
        };
        return report;
    }

    /// <summary>Aborts the download that has been reported as stalled for longest, if there is one.</summary>
    public void AbortStalledDownload() => clients.Snapshots.AbortLongestStalled(DownloadStalledAfter);

    /// <summary>The disk of the data directory; null if there is none, or its size is unknown.</summary>
    public DiskRoom? MeasureDisk() =>
        !options.InMemory && OsFiles.RoomOf(options.Directory) is var room && room != DiskRoom.Unknown ? room : null;
}
