using Lutra.Cli.Options;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>The start of a node that was restored and has no cluster yet. Its options are usually those of the member that it was.</summary>
internal static class RestoredStart
{
    private const string List = "initial-cluster";

    /// <summary>Replaces the options that begin with <c>--initial-</c> by the members that the restore was given.</summary>
    /// <param name="name">The value of <c>--name</c>.</param>
    public static void Apply(EtcdSettings settings, string label, string name)
    {
        try
        {
            if (RestoredMembers.Read(Path.Combine(settings.Node.Directory, label)) is not { } members)
            {
                settings.Note($"The restore had no --{List}, so the options of this start decide about the members. A restored "
                    + $"node that lists only itself creates a cluster of its own. If that is not wanted, restore all with --{List}.");
                WarnOfOtherName(settings, label, name);
                return;
            }

            const string Origin = $"--{List} of the restore";
            settings.Related.Remove("initial-cluster-state");
            settings.Related[List] = new Setting(members.WithName(label, name).ToString(), Origin);
            settings.Related[OptionTable.PeerAddr.Etcd] = new Setting(string.Join(',', members.UrlsOf(label)), Origin);
            settings.Note($"The members of the new cluster are those of the restore: {members}.");
        }
        catch (DiskException failure)
        {
            settings.Refuse($"{failure.Message}.");
        }
    }

    // The peers can only advise another --name for the start, which does not change the id of a restored node.
    private static void WarnOfOtherName(EtcdSettings settings, string label, string name)
    {
        var listed = RestoredMembers.TryParse(settings.Related.GetValueOrDefault(List)?.Text ?? "");
        if (label == EtcdNames.LabelOf(name) || listed is not { HasSeveral: true })
            return;
        settings.Warnings.Add($"This node was restored as {label}, so members that list it as {name} will not create a cluster with it. "
            + $"Stop it, delete {Path.GetFullPath(Path.Combine(settings.Node.Directory, label))}, "
            + $"and restore again with --name {name} and --{List}.");
    }
}
