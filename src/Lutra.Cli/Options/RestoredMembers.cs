using System.Text;
using Lutra.Hosting.Etcd;
using Lutra.Node.Model;
using Lutra.Storage.Files;

namespace Lutra.Cli.Options;

/// <summary>
/// The <c>--initial-cluster</c> of a restore, which is kept in the node's directory. As in etcd, it decides about the members of the new
/// cluster, because the options of installers such as kubeadm list only some of them.
/// </summary>
internal sealed class RestoredMembers
{
    private const string FileName = "initial-cluster";

    private readonly (string Name, HttpUrl Url)[] entries;

    private RestoredMembers((string Name, HttpUrl Url)[] entries) => this.entries = entries;

    /// <summary>Null unless the text is a list of NAME=URL.</summary>
    public static RestoredMembers? TryParse(string text)
    {
        List<(string, HttpUrl)> entries = [];
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2) is not [{ Length: > 0 } name, var given] || HttpUrl.TryParse(given) is not { CanBeAdvertised: true } url)
                return null;
            entries.Add((name, url));
        }

        return entries.Count > 0 ? new RestoredMembers([.. entries]) : null;
    }

    /// <summary>Null if the restore had no list.</summary>
    /// <exception cref="DiskException">The file cannot be read, or is damaged.</exception>
    public static RestoredMembers? Read(string nodeDirectory)
    {
        var files = new OsFiles(nodeDirectory);
        if (!files.Exists(FileName))
            return null;
        using var file = files.Open(FileName, writable: false);
        var bytes = new byte[Math.Min(file.Length, MemberUrls.ClusterBytesMax)];
        return (file.Read(bytes, 0) == file.Length ? TryParse(Encoding.UTF8.GetString(bytes)) : null)
            ?? throw new DamagedFileException(file.Path, 0, "it is not a list of NAME=URL; restore this node again");
    }

    public bool HasSeveral => entries.Any(entry => entry.Name != entries[0].Name);

    public bool Fits => MemberUrls.FitTogether([ToString()]);

    /// <summary>The peer URLs of the node with this id; empty if it is not listed.</summary>
    public HttpUrl[] UrlsOf(string label) =>
        [.. entries.Where(entry => EtcdNames.LabelOf(entry.Name) == label).Select(entry => entry.Url)];

    /// <summary>The same list with another name for the node with this id.</summary>
    public RestoredMembers WithName(string label, string name) =>
        new([.. entries.Select(entry => EtcdNames.LabelOf(entry.Name) == label ? (name, entry.Url) : entry)]);

    /// <exception cref="DiskException">The disk failed.</exception>
    public void Write(string nodeDirectory)
    {
        FileReplacement.WriteText(Path.Combine(nodeDirectory, FileName), ToString());
        try
        {
            MemberMarkers.Create(Path.GetDirectoryName(Path.GetFullPath(nodeDirectory))!);
        }
        catch (UnauthorizedAccessException)
        {
            // etcd has left its own directories there, which serve as well.
        }
    }

    public override string ToString() => string.Join(',', entries.Select(entry => $"{entry.Name}={entry.Url}"));
}
