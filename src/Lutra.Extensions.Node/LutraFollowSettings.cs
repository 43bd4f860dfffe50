using Lutra.Node.Model.Options;

namespace Lutra;

/// <summary>The settings of a standby: a read-only cluster that follows an etcd or another Lutra cluster until it takes over.</summary>
public sealed class LutraFollowSettings
{
    /// <summary>The client addresses of the source. Without a scheme they use TLS if a certificate or CA is set.</summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>A user of the source that has the role root. Null: the source needs no login.</summary>
    public string? User { get; set; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string? Password { get; set; }

    /// <summary>The CA that must have signed the source's certificates. Null: those of the system.</summary>
    public string? CaFile { get; set; }

    /// <summary>The client certificate for the source, as a PEM file.</summary>
    public string? CertFile { get; set; }

    /// <summary>The private key of <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>How often the hashes are compared with the source, which reads all its data for that. Null: every hour.</summary>
    public TimeSpan? CompareInterval { get; set; }

    /// <summary>Addresses of the source on this machine. After a takeover the node serves clients there once they are free.</summary>
    public IList<string> TakeoverAddresses { get; set; } = [];

    /// <exception cref="ArgumentException">The login is incomplete.</exception>
    internal OptionValues AddTo(OptionValues values)
    {
        if (User is null != Password is null)
            throw new ArgumentException("Follow.User and Follow.Password must be given together.");
        if (Endpoints.Count > 0)
            values = values.With(OptionTable.Follow, [.. Endpoints]);
        if (CompareInterval is { } interval)
            values = values.With(OptionTable.FollowCompareInterval, interval);
        return values.With(OptionTable.FollowUser, User is null ? null : $"{User}:{Password}")
            .With(OptionTable.FollowCaCert, CaFile)
            .With(OptionTable.FollowCert, CertFile)
            .With(OptionTable.FollowKey, KeyFile)
            .With(OptionTable.TakeoverListen, [.. TakeoverAddresses]);
    }
}
