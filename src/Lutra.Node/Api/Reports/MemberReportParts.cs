using System.Text.Json.Serialization;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Api.Reports;

/// <summary>Another member, as the reporting one sees it.</summary>
internal sealed record ReportedPeer
{
    /// <summary>The member id.</summary>
    public string Id { get; set; } = "";

    public string Name { get; set; } = "";

    public bool Connected { get; set; }

    /// <summary>Why the last attempt to connect failed.</summary>
    public string? Failure { get; set; }

    /// <summary>The address that a connected peer's options name instead of the recorded one.</summary>
    public string? ConfiguredAddress { get; set; }

    /// <summary>Nothing listened at the peer's address.</summary>
    public bool Refused { get; set; }

    /// <summary>The TLS handshake failed because of a certificate or the peer secret.</summary>
    public bool Untrusted { get; set; }

    /// <summary>Leader only, like the rest: the entries that the peer is not known to have.</summary>
    public long? Lag { get; set; }

    /// <summary>The peer has lacked a committed entry for at least this long.</summary>
    public TimeSpan? Behind { get; set; }

    /// <summary>The size of the snapshot that is being sent to the peer.</summary>
    public long? TransferTotal { get; set; }

    public long? TransferReceived { get; set; }

    public TimeSpan? TransferStalled { get; set; }

    public int? TransferAttempts { get; set; }
}

/// <summary>A <see cref="RefusalReport"/>.</summary>
/// <param name="Kind">The name of a <see cref="RefusalKind"/>.</param>
internal sealed record ReportedRefusal(string Kind, string Name, string Address, string Message, TimeSpan Age)
{
    /// <summary>A kind that a later release has added counts as <see cref="RefusalKind.Other"/>.</summary>
    [JsonIgnore]
    public RefusalKind Reason => Enum.TryParse<RefusalKind>(Kind, out var known) ? known : RefusalKind.Other;
}

/// <param name="Member">The id of the member that it was raised for.</param>
/// <param name="Kind">etcd's name: NOSPACE or CORRUPT.</param>
internal sealed record ReportedAlarm(string Member, string Kind);

/// <summary>A <see cref="CapacityWarning"/>.</summary>
internal sealed record ReportedLimit(string Text, string Advice, bool Reached)
{
    public static ReportedLimit Of(CapacityWarning warning) => new(warning.Text, warning.Advice, warning.IsReached);
}

/// <param name="Weight">Its cost in small requests.</param>
/// <param name="Limited">How many of its requests were throttled or dropped.</param>
internal sealed record ReportedClient(long Weight, string Text, long Limited = 0);

/// <param name="Client">The receiver's address. Only for root.</param>
internal sealed record ReportedDownload(TimeSpan Stalled, string? Client = null);

/// <param name="ForPeers">False: it is used with clients.</param>
/// <param name="Kind">A <see cref="Tls.CertificateKind"/> in snake case.</param>
internal sealed record ReportedCertificate(bool ForPeers, string Kind, string Subject, DateTimeOffset Start, DateTimeOffset End)
{
    /// <summary>Only for root.</summary>
    public string? File { get; set; }

    /// <summary>The node's own revocation list names it.</summary>
    public bool Revoked { get; set; }

    /// <summary>The node has generated it, and renews it when it starts.</summary>
    public bool Generated { get; set; }

    /// <summary>Such as "a SHA-1 signature".</summary>
    public string? Weakness { get; set; }

    /// <summary>The host that the node advertises, if its own certificate does not cover it.</summary>
    public string? MissingHost { get; set; }

    /// <summary>It is Lutra's CA for peers, and the node still trusts an older one.</summary>
    public bool HasPredecessor { get; set; }

    /// <summary>It is Lutra's CA for peers, and the node already trusts a newer one.</summary>
    public bool HasSuccessor { get; set; }

    /// <summary>A trusted CA that may have issued nothing that is in use.</summary>
    [JsonIgnore]
    public bool IsOtherCa => Kind == "other_ca";
}

/// <summary>The settings that must be the same on all members. Null: the node has no such setting, or does not report it.</summary>
internal sealed record ReportedSettings
{
    public int? HeartbeatIntervalMillis { get; set; }

    public int? ElectionTimeoutMillis { get; set; }

    public bool? AutoMembership { get; set; }

    /// <summary>A time, a number of revisions, or "none".</summary>
    public string? HistoryRetention { get; set; }

    public long? HistoryRetentionBytes { get; set; }

    public int? RequestBytesMax { get; set; }

    public int? TransactionOperationsMax { get; set; }

    /// <summary>"simple", or the method and the fingerprint of the key that signs tokens.</summary>
    public string? Tokens { get; set; }

    public bool? ClientTls { get; set; }

    public bool? ClientCertificateRequired { get; set; }
}

/// <summary>
/// The measurements of the last quarter of an hour, oldest first, with an array for each value. Rates are per second and durations in
/// milliseconds. Null: nothing was measured in that interval.
/// </summary>
internal sealed record ReportedSamples
{
    public DateTimeOffset[] Time { get; set; } = [];

    /// <summary>Revisions of the whole store, whichever node got the writes.</summary>
    public double?[] Changes { get; set; } = [];

    public double?[] Writes { get; set; } = [];

    public double?[] Reads { get; set; } = [];

    public double?[] WriteMedian { get; set; } = [];

    /// <summary>The 99th percentile, like the next two.</summary>
    public double?[] WriteSlowest { get; set; } = [];

    public double?[] ReadSlowest { get; set; } = [];

    public double?[] SyncSlowest { get; set; } = [];

    /// <summary>The processors that were busy.</summary>
    public double?[] Cpu { get; set; } = [];

    public double?[] Memory { get; set; } = [];

    public double?[] DiskFree { get; set; } = [];
}

/// <summary>A period that the backup cannot restore.</summary>
internal sealed record ReportedGap(DateTimeOffset From, DateTimeOffset To);
