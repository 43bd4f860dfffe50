using System.CommandLine;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Model;

namespace Lutra.Cli.Commands.Snapshots;

/// <summary>The options of <c>etcdutl snapshot restore</c> that describe a member, for a node that will run <c>lutra etcd</c>.</summary>
internal sealed class EtcdRestoreOptions
{
    private readonly Option<string> name = new("--name")
    {
        Description = "For lutra etcd: the member's name, in place of --id; --dir is then NAME.etcd by default. Needs --initial-cluster",
    };

    private readonly Option<string> list = new("--initial-cluster")
    {
        Description = "For lutra etcd: all members of the new cluster, NAME=URL each. Replaces the --initial-… options of the first start",
    };

    private readonly Option<string> advertised = new("--initial-advertise-peer-urls")
    {
        Description = "For lutra etcd: the member's peer URLs, which are checked against --initial-cluster",
    };

    public void AddTo(Command command)
    {
        command.Add(name);
        command.Add(list);
        command.Add(advertised);
    }

    /// <summary>Converts etcd's names to ids, and reads the members if they are given.</summary>
    /// <param name="id">The option <c>--id</c>.</param>
    /// <param name="dir">The option <c>--dir</c>.</param>
    /// <exception cref="ArgumentException">The options are invalid, or contradict each other.</exception>
    public (RestoreOptions Options, RestoredMembers? Members) Apply(
        ParseResult parsed, RestoreOptions options, Option id, Option dir, EtcdService? service)
    {
        var member = parsed.GetValue(name) ?? (IsGiven(id) ? null : service?.Name);
        var urls = parsed.GetValue(advertised);
        var members = parsed.GetValue(list) is not { } text ? service?.Members : RestoredMembers.TryParse(text)
            ?? throw new ArgumentException($"{list.Name} must be a list of NAME=URL, such as a=http://10.0.0.1:2380.");
        if (members is null && urls is not null)
            throw new ArgumentException($"{advertised.Name} needs {list.Name}, with all members.");
        if (members is null && service is null)
            return member is null ? (options, null) : throw new ArgumentException($"{name.Name} needs {list.Name}, with all members.");
        if (member is not null && IsGiven(id))
            throw new ArgumentException($"{name.Name} and {id.Name} both name the node. Use only one of them.");

        var label = member is null ? options.Label : EtcdNames.LabelOf(member);
        if (members is not null)
            RequireListed(members, label, member ?? label, urls);
        var directory = IsGiven(dir) || (member is null && service is null)
            ? options.Directory
            : service?.Directory ?? EtcdNames.DirectoryOf(member ?? label);
        if (service is { Directory: null } && !IsGiven(dir))
            ErrorOutput.Note($"restoring into {directory}. If the node's command line has --data-dir or --name, repeat them here.");
        return (options with { Label = label, Directory = directory, ClusterName = EtcdNames.ClusterNameOf(options.ClusterName) }, members);

        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
    }

    private void RequireListed(RestoredMembers members, string label, string member, string? urls)
    {
        if (!members.Fits)
            throw new ArgumentException($"{list.Name} can have at most {MemberUrls.ClusterBytesMax} bytes.");
        var own = members.UrlsOf(label);
        if (own.Length == 0)
            throw new ArgumentException($"{list.Name} does not name this node, \"{member}\". Set {name.Name} to one of its names.");
        if (urls is not null && !own.ToHashSet<HttpUrl?>().SetEquals(urls.Split(',').Select(url => HttpUrl.TryParse(url))))
            throw new ArgumentException($"{advertised.Name} differs from this node's URLs in {list.Name} ({string.Join(',', own)}).");
    }
}

/// <summary>The settings that <c>lutra etcd</c> would take from this environment. They are the defaults of a restore for it.</summary>
internal sealed record EtcdService(string Name, string? Directory, RestoredMembers? Members);
