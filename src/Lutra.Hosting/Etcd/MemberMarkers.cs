using Lutra.Storage.Files;

namespace Lutra.Hosting.Etcd;

/// <summary>Empty directories without which k3s, RKE2 and OpenShift take a member for one that has no data.</summary>
internal static class MemberMarkers
{
    public static void Create(string dataDirectory)
    {
        OsFolders.Create(Path.Combine(dataDirectory, "member", "wal"));
        OsFolders.Create(Path.Combine(dataDirectory, "member", "snap"));
    }
}
