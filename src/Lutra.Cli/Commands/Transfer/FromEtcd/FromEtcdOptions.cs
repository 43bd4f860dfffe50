using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Tls;

namespace Lutra.Cli.Commands.Transfer.FromEtcd;

/// <summary>The options and output of <c>lutra import --from-etcd</c>.</summary>
/// <param name="overwrite">The option that it shares with the import of a file.</param>
internal sealed class FromEtcdOptions(Option<bool> overwrite)
{
    private readonly Option<string?> from = new("--from-etcd") { Description = "Copy a running etcd instead of a file: its endpoints, separated by commas", HelpName = "LIST" };
    private readonly KeySelection keys = new(KeyForms.None);
    private readonly Option<string?> into = new("--into-prefix") { Description = "Replace --prefix by this prefix in the copies" };
    private readonly Option<bool> intoRoot = new("--into-root") { Description = "Remove --prefix from the names of the copies" };
    private readonly BeyondFolderOption beyondFolder = new();
    private readonly Option<bool> withoutUsers = new("--without-users") { Description = "Do not copy users and roles" };
    private readonly Option<string?> user = new("--from-user") { Description = "The user in etcd, as NAME:PASSWORD [LUTRA_FROM_USER]", HelpName = "USER" };
    private readonly Option<string?> ca = new("--from-cacert") { Description = "The CA that must have signed etcd's certificate", HelpName = "FILE" };
    private readonly Option<string?> certificate = new("--from-cert") { Description = "The client certificate for etcd", HelpName = "FILE" };
    private readonly Option<string?> key = new("--from-key") { Description = "The private key of --from-cert", HelpName = "FILE" };

    private Option[] Others => [keys.Prefix, into, intoRoot, beyondFolder, withoutUsers, user, ca, certificate, key];

    public void AddTo(Command command)
    {
        command.Add(from);
        foreach (var option in Others)
            command.Add(option);
    }

    /// <summary>
    /// Whether to copy from etcd. Throws <see cref="LutraException"/> if one of the other options was given without <c>--from-etcd</c>.
    /// </summary>
    public bool IsAsked(ParseResult parsed)
    {
        if (parsed.GetValue(from) is not null)
            return true;
        return Others.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } stray
            ? throw new LutraException(
                LutraError.InvalidArgument,
                $"{stray.Name} needs --from-etcd. Import an export, also one of Consul, without it. {FileKind.SettingsAdvice}")
            : false;
    }

    /// <param name="client">Connects to the target cluster.</param>
    /// <param name="timeout">The timeout of each request to etcd.</param>
    public async Task<ExitCode> RunAsync(ILutraClient client, TimeSpan timeout, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var tls = TlsOf(parsed);
        var start = keys.Of(parsed).From.ToArray();
        keys.RefuseEmpty(parsed);
        var target = (parsed.GetValue(into), parsed.GetValue(intoRoot)) switch
        {
            (not null, true) or ("", _) => throw new UsageException("Specify either --into-prefix with a prefix, or --into-root."),
            (var other, var isRoot) => isRoot ? "" : other ?? keys.PrefixOf(parsed) ?? "",
        };
        var plan = new EtcdCopyPlan(start, TextFormat.ToBytes(target), parsed.GetValue(overwrite));
        beyondFolder.Check(parsed, plan.Overwrites ? target : null);
        var endpoints = parsed.GetValue(from)!.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (endpoints.Length == 0)
            throw new LutraException(LutraError.InvalidArgument, "--from-etcd is empty. Specify an endpoint, such as: --from-etcd localhost:2379");
        await using var source = new LutraClient(new LutraClientOptions
        {
            Endpoints = [.. endpoints.Select(each => Endpoints.Parse(each, tls is null ? "http" : "https"))],
            Tls = tls,
            TlsNames = new(ca.Name, certificate.Name, key.Name),
            Credentials = UserOf(parsed),
            Timeout = timeout,
        });
        await using var leases = new LeaseCopier(source, client, TimeProvider.System);
        using var copy = new EtcdCopy(source, client, plan, leases, cancellationToken);
        await copy.BeginAsync();
        string? fault;
        try
        {
            await leases.CopyAllAsync(all: start.Length == 0, cancellationToken);
            await TransferProgress.ShowAsync("copy", copy.Total, copy.RunAsync, log: ErrorOutput.Hint);
            fault = await TransferProgress.ShowAsync("check", copy.Total, copy.CheckAsync);
        }
        catch (Exception ended) when (ended is LutraException or OperationCanceledException)
        {
            ErrorOutput.Hint(ResumeHint(copy, ended));
            throw;
        }
        UserCopier? users = null;
        if (start.Length == 0 && plan.IntoPrefix.Length == 0 && !parsed.GetValue(withoutUsers))
        {
            users = new UserCopier(source, client.Users, cancellationToken);
            await users.CopyAsync();
        }
        if (writer.IsJson)
            ResultWriter.Json(Json(copy, leases, users, fault));
        else
            Print(copy, leases, users, isSame: fault is null && copy.Leased.Count == 0);
        if (copy.Leased.Sentence(ImportPass.LeasedNote) is { } leased)
            ErrorOutput.Note($"{leased} If they are from an earlier copy, delete them and repeat.");
        if (fault is not null)
            ErrorOutput.Write(fault);
        if (users?.Fault is { } missing)
            ErrorOutput.Write($"Keys and leases were copied, but not all users and roles: {missing}. Use --from-user with a user that has the role root, or --without-users.");
        return (fault ?? users?.Fault) is not null ? ExitCode.Error : copy.Leased.Count > 0 ? ExitCode.CompareFailed : ExitCode.Ok;
    }

    private static string ResumeHint(EtcdCopy copy, Exception ended) =>
        $"{copy.Read} of {Plural.Of(copy.Total, "key")} at revision {copy.Revision} of etcd were copied before this error."
        + (ended is LutraException { Error: LutraError.Compacted } ? " etcd has compacted that revision in the meantime." : "")
        + " Copy again with --overwrite to continue; only differences are written.";

    private static void Print(EtcdCopy copy, LeaseCopier leases, UserCopier? users, bool isSame)
    {
        var more = (copy.Copied == copy.Written ? "" : $", of which {copy.Written} were new or changed")
            + (copy.Deleted > 0 ? $"; {copy.Deleted} others were deleted" : "");
        Console.Out.WriteLine(
            $"Copied {Plural.Of(copy.Copied, "key")} and {Plural.Of(leases.Count, "lease")}, "
            + $"as of revision {copy.Revision} of etcd{more}.{(isSame ? " The copy was verified." : "")}");
        if (copy.Expired > 0)
            ErrorOutput.Hint($"{Plural.Of(copy.Expired, "key")} expired before being copied.");
        if (leases.Count > 0)
            ErrorOutput.Hint("The time to live of the copied leases starts now. They expire unless their holders keep them alive in this cluster.");
        if (users is { Users: > 0 } or { Roles: > 0 })
        {
            Console.Out.WriteLine($"Copied {Plural.Of(users.Users, "user")} and {Plural.Of(users.Roles, "role")}.");
            ErrorOutput.Hint(
                "etcd does not reveal passwords. Set new ones, for root first, and then turn authentication on:"
                + $"{Environment.NewLine}  lutra user passwd NAME{Environment.NewLine}  lutra auth enable --user root{Environment.NewLine}To keep the passwords, restore a snapshot of etcd instead: lutra snapshot restore.");
        }
    }

    private static JsonObject Json(EtcdCopy copy, LeaseCopier leases, UserCopier? users, string? fault) => new()
    {
        ["etcd_revision"] = copy.Revision.Value,
        ["keys"] = copy.Copied,
        ["written"] = copy.Written,
        ["deleted"] = copy.Deleted,
        ["expired"] = copy.Expired,
        ["leases"] = leases.Count,
        ["users"] = users?.Users ?? 0,
        ["roles"] = users?.Roles ?? 0,
        ["same"] = fault is null && copy.Leased.Count == 0,
    };

    private ClientCredentials? UserOf(ParseResult parsed)
    {
        var said = parsed.GetValue(user) ?? Environment.GetEnvironmentVariable("LUTRA_FROM_USER");
        if (string.IsNullOrEmpty(said))
            return null;
        var colon = said.IndexOf(':', StringComparison.Ordinal);
        return colon > 0
            ? new ClientCredentials(said[..colon], said[(colon + 1)..])
            : throw new LutraException(LutraError.InvalidArgument, "--from-user must be NAME:PASSWORD. To hide the password from other processes, use LUTRA_FROM_USER.");
    }

    private ClientTlsOptions? TlsOf(ParseResult parsed)
    {
        var files = new TlsFiles(parsed.GetValue(certificate), parsed.GetValue(key), parsed.GetValue(ca));
        if (files.CertificateFile is null != files.KeyFile is null)
            throw new LutraException(LutraError.InvalidArgument, "--from-cert and --from-key must be given together.");
        return files is { CertificateFile: null, TrustedCaFile: null } ? null : new ClientTlsOptions { Files = files };
    }
}
