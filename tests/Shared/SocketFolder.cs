using System.Text;

namespace Lutra.Testing;

/// <summary>A temporary folder for Unix sockets, whose paths have at most 104 bytes. The user's TMPDIR may be too long for them.</summary>
internal static class SocketFolder
{
    private const int ParentBytesMax = 60;

    public static string Create(string prefix) =>
        OperatingSystem.IsWindows() || Encoding.UTF8.GetByteCount(Path.GetTempPath()) <= ParentBytesMax
            ? Directory.CreateTempSubdirectory(prefix).FullName
            : Directory.CreateDirectory($"/tmp/{prefix}{Guid.NewGuid():N}").FullName;
}
