using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Output;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>The rounds of a <see cref="Rotation"/>. The operator copies the credentials to the machines after each.</summary>
internal enum RotationRound
{
    /// <summary>The password is new. New CAs exist, and are trusted beside the old ones.</summary>
    Begin,

    /// <summary>The nodes' certificates are from the new CAs.</summary>
    Switch,

    /// <summary>Only the new CAs are trusted.</summary>
    Finish,
}

/// <summary>
/// Gives a running cluster new CAs and a new root password. It begins in a directory that has only the files of the machines, so it needs
/// no old key and destroys none.
/// </summary>
/// <remarks>
/// A machine that has the files of one round can talk to those that have the files of the round before. A round can be repeated until the
/// next one has run, which also completes one that was interrupted. A file names the last round, until the rotation is finished.
/// </remarks>
internal sealed class Rotation(ClusterFolder cluster)
{
    public const string Flag = "--rotate";
    public const string OldPassword = $"old-{ClusterFolder.Password}";

    private readonly Authorities authorities = cluster.Issuer.Authorities;
    private readonly string record = cluster.In("rotation");

    /// <summary>Whether this run has generated the password.</summary>
    public bool HasNewPassword { get; private set; }

    /// <summary>Null if no rotation is under way.</summary>
    private RotationRound? Last => !File.Exists(record) ? null
        : TextInput.ReadFile(record).Trim() == NameOf(RotationRound.Switch) ? RotationRound.Switch
        : RotationRound.Begin;

    public static string NameOf(RotationRound round) => round.ToString().ToLowerInvariant();

    /// <summary>A renewal during a rotation could give a node a certificate that its peers and clients do not trust yet.</summary>
    public void RefuseIfUnderWay()
    {
        if (Last is { } last)
        {
            throw new IOException($"The credentials in {cluster.In()} are being replaced. Once the files of '{Flag} {NameOf(last)}' "
                + $"are on all machines, continue with '{Flag} {NameOf(last + 1)}'. See {Manual.ReplacingAll}");
        }
    }

    public void Run(RotationRound round)
    {
        if (cluster.Machines.Count == 0)
            throw new IOException($"{cluster.In()} has no machines. First copy their files into it: {Manual.ReplacingAll}");
        if (Last is null && round != RotationRound.Begin)
            throw new IOException($"The rotation in {cluster.In()} is finished, or has not begun. See {Manual.ReplacingAll}");
        if (round != Last && round != Last + 1)
            RefuseIfUnderWay();
        cluster.Machines.ForEach(RefuseOtherTrust);
        switch (round)
        {
            case RotationRound.Begin:
                Begin();
                break;
            case RotationRound.Switch:
                Switch();
                break;
            default:
                Finish();
                break;
        }
    }

    private void Begin()
    {
        var files = Authorities.Own.SelectMany(name => (string[])[authorities.KeyOf(name), authorities.CertificateOf(name)]);
        if (Last is null && files.FirstOrDefault(File.Exists) is { } old)
            throw new IOException($"{old} exists. Move {cluster.In()} aside, and begin with the machines' files: {Manual.ReplacingAll}");
        Record(RotationRound.Begin);
        foreach (var name in Authorities.Own)
            authorities.Trust(name, cluster.Machines.SelectMany(each => CertificateFile.All(cluster.CredentialOf(each, $"{name}.crt"))));

        // The newest machine is the most likely to have the present password.
        var copies = cluster.Machines.Select(machine => cluster.CredentialOf(machine, ClusterFolder.Password));
        if (!File.Exists(cluster.In(ClusterFolder.Password)))
            CopyPassword(copies.Last(), ClusterFolder.Password);
        ReplacePassword();
        cluster.Machines.ForEach(cluster.Share);
        cluster.WriteScript();
    }

    private void Switch()
    {
        Renew();
        Record(RotationRound.Switch);
    }

    private void Finish()
    {
        foreach (var name in Authorities.Own)
            authorities.Trust(name, others: []);

        // Lutra 0.10.0 has left this to the last round.
        ReplacePassword();

        // Also for a machine whose files were added after the second round.
        Renew();
        File.Delete(record);
    }

    /// <summary>Once in a rotation, so that a repeated round keeps a password that root may already have.</summary>
    private void ReplacePassword()
    {
        if (!File.Exists(cluster.In(OldPassword)))
            CopyPassword(cluster.In(ClusterFolder.Password), OldPassword);
        HasNewPassword = TextInput.ReadFile(cluster.In(OldPassword)) == TextInput.ReadFile(cluster.In(ClusterFolder.Password));
        if (HasNewPassword)
            cluster.GeneratePassword();
    }

    private void Renew() => cluster.Write([], new Dictionary<OptionInfo, string>(), backup: null);

    private void Record(RotationRound round) => OutputFile.WriteText(record, NameOf(round) + "\n", isSecret: false);

    private void CopyPassword(string source, string name) =>
        OutputFile.WriteText(cluster.In(name), TextInput.ReadFile(source), isSecret: true);

    /// <summary>With other files or CAs, a node would keep trusting the old CAs, or would lose its peers or clients.</summary>
    private void RefuseOtherTrust(Machine machine)
    {
        var usual = MachineSettings.PathsIn(machine.Settings.Folder);
        foreach (var option in (OptionInfo[])[OptionTable.TrustedCaFile, OptionTable.PeerTrustedCaFile, OptionTable.PeerCertFile])
        {
            if (machine.Settings[option] != usual[option])
                throw new IOException($"{option.Key} of {machine.Host} must be {usual[option]}. For other files, see {Manual.ReplacingCa}");
            if (cluster.SourceOf(machine, usual[option]) is var file && !File.Exists(file))
                throw new IOException($"{file} is missing. Copy it from the machine.");
        }

        using var peer = CertificateFile.Leaf(cluster.CredentialOf(machine, "peer.crt"));
        if (peer is not null && !Authorities.IsOfLutra(peer.Issuer))
            throw new IOException($"{peer.Issuer} has issued the peer certificate of {machine.Host}. See {Manual.ReplacingCa}");
        var company = authorities.CertificateOf(Authorities.ServerCa);
        if (cluster.HasCompanyCertificate(machine) && !File.Exists(company))
            throw new IOException($"{cluster.ServerCertificateOf(machine)} is from another CA. Put that CA's certificate into {company}.");
    }
}
