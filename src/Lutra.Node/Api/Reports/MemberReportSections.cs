using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Lutra.Abstractions;
using Lutra.Abstractions.Text;
using Lutra.Node.Model.Reports;
using Lutra.Raft;
using Lutra.Tls;

namespace Lutra.Node.Api.Reports;

/// <summary>Fills the sections of a <see cref="MemberReport"/>. Only root gets paths, clients' addresses and messages with them.</summary>
internal static class MemberReportSections
{
    private const string Withheld = "The reason is shown only to root.";
    private const int GapsMax = 5;

    // A trust file may be a bundle of hundreds of CAs. Only a few that expire around now are of interest.
    private const int OtherCasMax = 8;
    private static readonly TimeSpan OtherCasWithin = TimeSpan.FromDays(30);

    public static MemberReport Create(NodeStatus status, DateTimeOffset now, TimeSpan up) => new()
    {
        Id = status.Node,
        Name = status.Label,
        ClusterName = status.ClusterName,
        Version = status.Version,
        FeatureLevel = status.FeatureLevel,
        Role = JsonNamingPolicy.SnakeCaseLower.ConvertName(status.Role.ToString()),
        Term = status.Term,
        Leader = status.LeaderLabel,
        CommitIndex = status.CommitIndex,
        AppliedIndex = status.AppliedIndex,
        LastIndex = status.LastIndex,
        Revision = status.Revision.Value,
        CompactRevision = status.CompactRevision.Value,
        Health = status.Health,
        OutOfSpace = status.OutOfSpace,
        Alarms = [.. status.Alarms.Select(alarm => new ReportedAlarm(IdOf(alarm.Member), alarm.Kind.ToString().ToUpperInvariant()))],
        Waiting = status.Waiting.IsDefault ? [] : [.. status.Waiting],
        Now = now,
        UpSeconds = (long)up.TotalSeconds,
        Memory = Environment.WorkingSet,
        MemoryTotal = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        Processors = Environment.ProcessorCount,
        Capacity = [],
        Certificates = [],
    };

    public static void AddMetrics(this MemberReport report, NodeReport metrics)
    {
        report.Hangs = !metrics.LoopAnswered;
        report.CleartextPeers = metrics.IsPeerAddressExposed;
        report.Repairing = metrics.IsDamaged;
        report.TableDamage = metrics.TableDamage;
        report.LogDamage = metrics.LogDamage;
        report.Quota = metrics.QuotaBytes;
        report.LeaderChanges = metrics.LeaderChanges;
        report.WritesWaiting = metrics.Writes.Waiting;
        report.WritesFailed = metrics.Writes.Failed.Sum(failure => failure.Count);
        report.Refusals =
            [.. metrics.Refusals.Select(one => new ReportedRefusal(one.Kind.ToString(), one.Label, one.PeerAddress, one.Message, one.Age))];
        if (metrics.State is { } state)
        {
            report.Keys = state.Keys;
            report.Leases = state.Leases;
            report.Watches = state.Watches;
            report.StoreBytes = state.Tables.TableBytes + state.Tables.MemtableBytes;
            report.HistoryBytes = state.Tables.HistoryBytes;
            report.LogBytes = state.Log.FileBytes;
        }

        if (metrics.Consensus is not { } consensus)
            return;
        report.RecentElections = consensus.RecentElections;
        report.DiskStalled = consensus.DiskStalledFor;
        report.ApplyStalled = consensus.ApplyStalledFor;
        report.ApplyDelay = consensus.PeakApplyDelay;
        report.PacedExpiries = consensus.PacedExpiries;
        report.QuotaReached = consensus.IsQuotaReached;
        report.DiskFull = consensus.IsDiskFull;
        report.Different = [.. consensus.DifferentMembers];
        report.SlowMembers = [.. consensus.SlowMembers];
        report.Peers = [.. consensus.Peers.Select(PeerOf)];
        foreach (var warning in consensus.Warnings)
            report.AddLimit(warning);
    }

    public static void AddLimit(this MemberReport report, CapacityWarning? warning)
    {
        if (warning is not null)
            report.Capacity = [.. report.Capacity ?? [], ReportedLimit.Of(warning)];
    }

    public static void AddBackup(this MemberReport report, NodeReport metrics, bool isForRoot)
    {
        if (metrics.Backup is not { } backup)
            return;
        report.BackupTo = isForRoot ? backup.Destination : null;
        report.BackupId = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(backup.Destination)), 0, 4);
        report.BackupKey = backup.KeyId;
        report.BackupAge = backup.Age;
        report.BackupRestorable = backup.IsRestorable;
        report.BackupWritingBase = backup.IsWritingBase;
        report.BackupFailure = backup.Failure is { } failure ? Reason(failure, isForRoot) : null;
        report.BackupOldest = backup.Oldest;
        report.BackupVerifyInterval = metrics.BackupVerifyInterval;
        report.BackupVerified = backup.Verified;
        report.BackupVerifyFailure = backup.VerifyFailure is { } damage ? Reason(damage, isForRoot) : null;
        report.BackupVerifyInterruption = backup.VerifyInterruption is { } fault ? Reason(fault, isForRoot) : null;
        report.BackupTimeline = backup.Timeline;
        report.BackupRetention = backup.Retention > TimeSpan.Zero ? backup.Retention : null;
        report.BackupWriter = backup.IsWriter;
        report.BackupSettingsDiffer = backup.SettingsDiffer;
        report.BackupOtherTimelines = backup.OtherTimelines.Count > 0 ? string.Join(", ", backup.OtherTimelines) : null;
        report.AddNewGaps(backup);
        if (backup.Gaps is not [.., var gap])
            return;
        report.BackupGaps = backup.Gaps.Count;
        report.BackupGapFrom = gap.From;
        report.BackupGapTo = gap.To;
    }

    /// <param name="advertised">The address whose host the certificate must cover, or null.</param>
    public static void AddCertificates(this MemberReport report, Credentials credentials, string? advertised, bool forPeers, bool isForRoot)
    {
        // A node that was given no address advertises localhost, whatever its clients call it.
        var host = HostAndPort.TryParse(advertised ?? "")?.Host;
        var missing = host is null or "localhost" or "0.0.0.0" or "::" || credentials.Current.Covers(host) ? null : host;
        var all = CertificateInUse.Of(credentials).ToLookup(one => one.Kind == CertificateKind.OtherCa);
        var others = all[true].Where(one => (one.End - report.Now).Duration() < OtherCasWithin).OrderBy(one => one.End).Take(OtherCasMax);
        report.Certificates = [.. report.Certificates ?? [], .. all[false].Concat(others).Select(Describe)];
        if (credentials.ReloadFault is { } fault)
            report.CertificateFaults = [.. report.CertificateFaults.Union([Reason(fault, isForRoot)])];

        ReportedCertificate Describe(CertificateInUse one) =>
            new(forPeers, JsonNamingPolicy.SnakeCaseLower.ConvertName(one.Kind.ToString()), one.Subject, one.Start, one.End)
            {
                File = isForRoot ? one.File : null,
                Revoked = one.IsRevoked,
                Generated = one.IsGenerated,
                Weakness = one.Weakness,
                HasPredecessor = one.HasPredecessor,
                HasSuccessor = one.HasSuccessor,
                MissingHost = one is { Kind: CertificateKind.Own, IsGenerated: false } ? missing : null,
            };
    }

    private static void AddNewGaps(this MemberReport report, BackupStatus backup)
    {
        var unacknowledged = backup.Gaps.Where(gap => gap is { To: not null, IsAcknowledged: false });
        ReportedGap[] gaps = [.. unacknowledged.Select(gap => new ReportedGap(gap.From, gap.To!.Value))];
        if (gaps is not [.., var newest])
            return;
        report.BackupNewGapFrom = newest.From;
        report.BackupNewGapTo = newest.To;
        report.BackupNewGaps = gaps.Length;
        report.BackupLongestNewGaps = [.. gaps.OrderByDescending(gap => gap.To - gap.From).Take(GapsMax).OrderBy(gap => gap.From)];
    }

    private static ReportedPeer PeerOf(PeerReport peer) => new()
    {
        Id = IdOf(peer.Member),
        Name = peer.Label,
        Connected = peer.IsConnected,
        Failure = peer.DialFailure?.Message,
        ConfiguredAddress = peer.ConfiguredAddress is { } configured ? PrintableText.Of(configured) : null,
        Refused = peer.DialFailure is { IsRefused: true },
        Untrusted = peer.DialFailure is { IsUntrusted: true },
        Lag = peer.LagEntries,
        Behind = peer.LagEntries is null ? null : peer.BehindFor,
        TransferTotal = peer.Transfer?.TotalBytes,
        TransferReceived = peer.Transfer?.ReceivedBytes,
        TransferStalled = peer.Transfer?.StalledFor,
        TransferAttempts = peer.Transfer?.Attempts,
    };

    private static string IdOf(ulong member) => new MemberId(member).ToString();

    private static string Reason(string text, bool isForRoot) => isForRoot ? $"{text.TrimEnd('.')}." : Withheld;
}
