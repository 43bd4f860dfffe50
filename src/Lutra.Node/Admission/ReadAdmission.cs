using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Admission;

/// <summary>
/// Limits how many linearizable reads are under way, and reads for one caller. The simulator's clients use it as well. Thread-safe.
/// </summary>
internal sealed class ReadAdmission(NodeLoop loop, LutraNodeOptions options)
{
    private const int ReadSizeBytes = 256;

    private readonly RequestLimit admission = new(options.RequestsMax, options.RequestBytesMax);
    private readonly RequestMetrics measures = loop.Metrics.Reads;

    public RequestCounts Counts => measures.Read(admission.Requests, admission.Bytes);

    /// <exception cref="LutraException">Overloaded: too many reads are under way.</exception>
    public void Enter()
    {
        measures.Made.Add();
        if (admission.TryEnter(ReadSizeBytes))
            return;
        measures.Failed(LutraError.Overloaded);
        throw new LutraException(LutraError.Overloaded, $"This node is overloaded: {admission.Requests} reads are in progress, and the limit is {admission.RequestsMax}. Try again later.");
    }

    /// <summary>Called once after each <see cref="Enter"/>, when the read has ended.</summary>
    public void Leave() => admission.Leave(ReadSizeBytes);

    /// <summary>Fixes the state that a read sees. Permissions are checked before and after, because they may be revoked in between.</summary>
    /// <exception cref="LutraException">The caller may not read this.</exception>
    public static ReadState Begin(KeyspaceStore keyspace, Operation read, in Caller caller)
    {
        var auth = keyspace.Auth;
        Refusal.ThrowIf(keyspace.CheckRead(caller, read));
        var state = keyspace.BeginRead();
        if (keyspace.Auth != auth)
            Refusal.ThrowIf(keyspace.CheckRead(caller, read));
        return state;
    }
}
