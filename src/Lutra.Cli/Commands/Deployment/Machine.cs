using System.Net;
using Lutra.Abstractions;
using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>A machine of the cluster. Its settings always have an id and an address.</summary>
/// <param name="Host">The name of its directory.</param>
/// <param name="IsNew">It had no directory before this run.</param>
internal sealed record Machine(string Host, MachineSettings Settings, bool IsNew)
{
    private const int Port = 2379;

    /// <summary>This run has written its credentials.</summary>
    public bool IsIssued { get; init; }

    public string Id => Settings[OptionTable.Id]!;

    public string Address => Settings[OptionTable.Addr]!;

    public string PeerAddress => Settings[OptionTable.PeerAddr] ?? Address;

    public static string AddressOf(string host) => new HostAndPort(host, Port).ToString();

    /// <param name="model">
    /// The settings of another machine, so that a cluster's limits and backup also apply to this one. Null: it is the first.
    /// </param>
    public static Machine Create(string host, long id, MachineSettings? model)
    {
        var settings = (model ?? MachineSettings.Initial).With(OptionTable.Id, $"{id}").With(OptionTable.Addr, AddressOf(host));
        if (settings[OptionTable.PeerAddr] is { } peer)
            settings = settings.With(OptionTable.PeerAddr, $"{HostAndPort.Split(AddressOf(host)).Host}:{HostAndPort.Split(peer).Port}");

        // A name may stand for IPv6 addresses only. [::] serves both kinds, and only IPv4 on a machine without IPv6.
        if (host.Contains(':') || (model is null && !IPAddress.TryParse(host, out _)))
            settings = new(settings.Text.Replace("= 0.0.0.0:", "= [::]:", StringComparison.Ordinal));
        return new(host, settings, IsNew: true);
    }

    /// <exception cref="IOException">The settings are invalid.</exception>
    public static Machine Read(string folder)
    {
        var path = Path.Combine(folder, MachineSettings.FileName);
        List<string> errors = [];
        var file = OptionFile.Read(path, ServeOptions.Names, errors);
        if (errors.Count > 0)
            throw new IOException(errors[0]);
        if (file?.Find(OptionTable.Id.Key) is null || HostAndPort.TryParse(file.Find(OptionTable.Addr.Key)?.Text ?? "") is null)
            throw new IOException($"{path} must set id and addr, because the other machines list them as a peer.");
        return new(Path.GetFileName(folder), new(TextInput.ReadFile(path)), IsNew: false);
    }
}
