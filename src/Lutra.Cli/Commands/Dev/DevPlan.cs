using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Dev;

/// <summary>
/// The numbers and ports of the nodes in a development cluster: 2379 and 2380, 2381 and 2382 and so on, or the next free ones. Members know
/// each other by address, so the folder stores the ports.
/// </summary>
internal sealed class DevPlan
{
    /// <summary>The most nodes at a time.</summary>
    public const int NodesMax = 9;

    private const string FileName = "nodes";
    private const string OldFileName = "ports";
    private const string Heading = "# number, port for clients, port for peers, founder or joined, removed or not";
    private const int FirstPort = 2379;
    private const int DefaultNodes = 3;

    private readonly string path;
    private readonly List<DevMember> members;

    private DevPlan(string path, List<DevMember> members)
    {
        this.path = path;
        this.members = members;
    }

    /// <summary>The current members, sorted by number.</summary>
    public IReadOnlyList<DevMember> Members => [.. members.Where(member => !member.IsRemoved)];

    /// <summary>The value of <c>--peers</c> for the nodes that founded the cluster. It never changes.</summary>
    public string FounderAddresses => string.Join(',', members.Where(member => member.IsFounder).Select(member => $"{member.Number}={member.PeerAddress}"));

    /// <param name="nodes">The number of nodes. Null: as many as the folder holds, or three.</param>
    /// <exception cref="IOException">The folder holds another number of nodes, its ports are in use, or the file is damaged.</exception>
    public static DevPlan Open(string folder, int? nodes)
    {
        var path = Path.Combine(folder, FileName);
        if (File.Exists(path))
            return Kept(path, nodes);
        if (File.Exists(Path.Combine(folder, OldFileName)))
            throw new IOException($"{folder} holds a cluster of an older version of lutra dev. Delete the directory, or choose another --dir.");
        var plan = new DevPlan(path, []);
        for (var number = 1; number <= (nodes ?? DefaultNodes); number++)
            plan.members.Add(plan.Free(number, isFounder: true));
        plan.Save();
        return plan;
    }

    /// <exception cref="IOException">The maximum number of nodes is reached, or no ports are free.</exception>
    public DevMember Add()
    {
        if (Members.Count >= NodesMax)
            throw new IOException($"There are already {NodesMax} nodes, which is the maximum. Remove one first.");
        var member = Free(members[^1].Number + 1, isFounder: false);
        members.Add(member);
        Save();
        return member;
    }

    public void Remove(int number)
    {
        var at = members.FindIndex(member => member.Number == number);
        members[at] = members[at] with { IsRemoved = true };
        Save();
    }

    private static DevPlan Kept(string path, int? nodes)
    {
        var members = new List<DevMember>();
        foreach (var line in File.ReadLines(path).Where(line => !line.StartsWith('#')))
            members.Add(Read(line) is { } member && member.Number == members.Count + 1 ? member : throw new IOException($"{path} is corrupt at \"{line}\". Delete the directory to start over."));
        var plan = new DevPlan(path, members);
        if (plan.Members.Count == 0 || (nodes is not null && plan.Members.Count != nodes))
            throw new IOException($"{Path.GetDirectoryName(path)} holds a cluster of {Plural.Of(plan.Members.Count, "node")}, not {nodes}: omit --nodes, choose another --dir, or delete the directory.");
        var inUse = PortsInUse();
        if (plan.Members.SelectMany(member => new[] { member.ClientPort, member.PeerPort }).FirstOrDefault(inUse.Contains) is > 0 and var taken)
            throw new IOException($"Port {taken} of this cluster is in use. Is another \"lutra dev\" running? Stop it, or choose another --dir.");
        return plan;
    }

    private static DevMember? Read(string line)
    {
        var words = line.Split(' ');
        var isRemoved = words.Length == 5 && words[4] == "removed";
        if ((words.Length != 4 && !isRemoved) || words[3] is not ("founder" or "joined"))
            return null;
        return Number(words[0], int.MaxValue) is { } number && Number(words[1], IPEndPoint.MaxPort) is { } client && Number(words[2], IPEndPoint.MaxPort) is { } peer
            ? new DevMember(number, client, peer, words[3] == "founder") { IsRemoved = isRemoved }
            : null;
    }

    private static int? Number(string text, int most) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 && number <= most ? number : null;

    private static HashSet<int> PortsInUse() => [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(endpoint => endpoint.Port)];

    private DevMember Free(int number, bool isFounder)
    {
        var taken = PortsInUse();
        taken.UnionWith(members.SelectMany(member => new[] { member.ClientPort, member.PeerPort }));
        for (var port = FirstPort; port < IPEndPoint.MaxPort; port += 2)
        {
            if (!taken.Contains(port) && !taken.Contains(port + 1))
                return new DevMember(number, port, port + 1, isFounder);
        }

        throw new IOException("There are not enough free ports on this machine.");
    }

    private void Save()
    {
        var lines = members.Select(member => $"{member.Number} {member.ClientPort} {member.PeerPort} "
            + $"{(member.IsFounder ? "founder" : "joined")}{(member.IsRemoved ? " removed" : "")}\n");
        OutputFile.WriteText(path, $"{Heading}\n{string.Concat(lines)}", isSecret: false);
    }
}

/// <param name="Number">Starts at 1. It is also the node's label, so it is never reused.</param>
/// <param name="PeerPort">The port of the node's proxy, which forwards to the client port and can be cut.</param>
/// <param name="IsFounder">The node was there when the cluster was created; others joined later.</param>
internal sealed record DevMember(int Number, int ClientPort, int PeerPort, bool IsFounder)
{
    public bool IsRemoved { get; init; }

    public string ClientAddress => $"localhost:{ClientPort}";

    public string PeerAddress => $"localhost:{PeerPort}";
}
