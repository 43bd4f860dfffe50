using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Apply;

/// <summary>
/// The file <c>sessions</c>, which carries the console's tokens across a restart; see <c>docs/formats.md</c>. Losing it only makes their
/// users sign in again, so its errors do not stop the node. Blocks.
/// </summary>
internal sealed class SessionFile(IFiles files, ClusterId cluster, Action<string> warn)
{
    private const string Name = "sessions";
    private const int SessionsMax = 1000;

    private readonly ChecksummedFile file = new(files, Name, version: 1, sizeBytesMax: 4 * 1024 * 1024);

    public List<Session> Load()
    {
        List<Session> sessions = [];
        try
        {
            if (file.Read() is not { } payload)
                return [];
            var reader = new ByteReader(payload);
            if (reader.UInt128() != cluster.Value)
                return [];
            while (reader.Remaining > 0)
            {
                var (token, user) = (reader.Text(SimpleTokens.TokenLengthMax), reader.Text(KeyspaceLimits.AuthNameBytesMax));
                sessions.Add(new(token, user, reader.VarintSigned()));
            }

            return sessions;
        }
        catch (Exception failure) when (failure is DiskException or FormatException)
        {
            warn($"Ignoring the file '{Name}' in {files.Location}, so users of the console must sign in again: {failure.Message}");
            return [];
        }
    }

    public void Save(IEnumerable<Session> sessions)
    {
        var writer = new ByteWriter();
        writer.UInt128(cluster.Value);
        foreach (var session in sessions.OrderByDescending(static one => one.EndsAtWallMillis).Take(SessionsMax))
        {
            writer.Text(session.HashedToken);
            writer.Text(session.User);
            writer.Varint(session.EndsAtWallMillis);
        }

        // The old file must not bring back a session that has ended.
        if (!Try(() => file.Write(writer.Written)) && files.Exists(Name))
            Try(() => files.Delete(Name));
    }

    private bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (DiskException failure)
        {
            warn($"Could not save the sessions of the console, so a restart may end them: {failure.Message}");
            return false;
        }
    }

    internal sealed record Session(string HashedToken, string User, long EndsAtWallMillis);
}
