using System.Text;
using Lutra.Cli.Settings;
using Lutra.Client;
using Lutra.Hosting.Following;
using Lutra.Keyspace.Following;
using Lutra.Node;
using Lutra.Tls;

namespace Lutra.Cli.Serve;

/// <summary>The options for following another store.</summary>
internal static class ServeFollow
{
    public static readonly IReadOnlyList<OptionInfo> All =
    [
        OptionTable.Follow, OptionTable.FollowUser, OptionTable.FollowUserFile, OptionTable.FollowCaCert, OptionTable.FollowCert,
        OptionTable.FollowKey, OptionTable.FollowCompareInterval, OptionTable.TakeoverListen,
    ];

    private static readonly TimeSpan CompareIntervalDefault = TimeSpan.FromHours(1);

    /// <summary>Null without a source.</summary>
    public static FollowSettings? From(SettingSource source, List<string> errors)
    {
        if (source.Find(OptionTable.Follow) is not { } follow)
        {
            // The old addresses stay in use after --follow is removed.
            var ineffective = All.Where(option => option != OptionTable.TakeoverListen).Select(source.Find).OfType<Setting>();
            errors.AddRange(ineffective.Select(given => $"{given.Origin} needs --follow."));
            return null;
        }

        if ((source.Find(OptionTable.InitialRootPassword) ?? source.Find(OptionTable.InitialRootPasswordFile)) is { } password)
            errors.Add($"{password.Origin} and {follow.Origin} cannot be combined: the users are copied from the source.");
        try
        {
            var tls = TlsOf(source, errors);
            var scheme = tls is null ? "http" : "https";
            var settings = new FollowSettings(
                [.. source.List(OptionTable.Follow).Select(endpoint => Endpoints.Parse(endpoint, scheme)).Distinct()],
                tls, UserOf(source, errors), source.Duration(OptionTable.FollowCompareInterval, CompareIntervalDefault), OptionNames.Serve);
            if (settings.Endpoints.Count == 0)
            {
                errors.Add(
                    $"{follow.Origin} is empty. Specify the endpoints of the source, such as https://etcd1:2379,https://etcd2:2379.");
            }
            if (Encoding.UTF8.GetByteCount(settings.Source) > FollowRules.TextBytesMax)
                errors.Add($"{follow.Origin} has more than {FollowRules.TextBytesMax} bytes.");
            if (tls is not null && settings.Endpoints.FirstOrDefault(endpoint => endpoint.Scheme == "http") is { } cleartext)
            {
                errors.Add(
                    $"{follow.Origin}: {cleartext.Authority} has the scheme http, but certificates for the source are given. Use https.");
            }
            return settings;
        }
        catch (LutraException invalid)
        {
            errors.Add($"{follow.Origin}: {invalid.Message}");
            return null;
        }
    }

    private static ClientTlsOptions? TlsOf(SettingSource source, List<string> errors)
    {
        var files = new TlsFiles(
            source.Find(OptionTable.FollowCert)?.Text, source.Find(OptionTable.FollowKey)?.Text,
            source.Find(OptionTable.FollowCaCert)?.Text);
        if (files.CertificateFile is null != files.KeyFile is null)
            errors.Add($"{OptionTable.FollowCert.Flag} and {OptionTable.FollowKey.Flag} must be given together.");
        return files is { CertificateFile: null, TrustedCaFile: null } ? null : new ClientTlsOptions { Files = files };
    }

    private static ClientCredentials? UserOf(SettingSource source, List<string> errors)
    {
        if (SecretSetting.Read(source, OptionTable.FollowUser, OptionTable.FollowUserFile, errors) is not { } login)
            return null;
        if (login.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon)
            return new ClientCredentials(login[..colon], login[(colon + 1)..]);
        errors.Add($"{(source.Find(OptionTable.FollowUserFile) ?? source.Find(OptionTable.FollowUser))!.Origin} must be NAME:PASSWORD.");
        return null;
    }
}
