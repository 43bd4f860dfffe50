using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Reads run on their callers' threads and may be the first to find corrupt data. The read is then refused, and the data replaced by that of
/// another member if there is one.
/// </summary>
/// <param name="repair">Has a damaged table replaced; false if nobody can.</param>
/// <param name="fail">Stops the node.</param>
internal sealed class CorruptionGuard(Func<DamagedFileException, bool> repair, Action<Exception> fail)
{
    /// <exception cref="LutraException">
    /// <see cref="LutraError.Unavailable"/>: the data is damaged here, and will be replaced. <see cref="LutraError.Stopped"/>: the disk failed.
    /// <see cref="LutraError.Corrupt"/>: it is damaged and cannot be replaced.
    /// </exception>
    public T Read<TState, T>(TState state, Func<TState, T> read)
    {
        try
        {
            return read(state);
        }
        catch (DamagedFileException damage) when (repair(damage))
        {
            throw new LutraException(
                LutraError.Unavailable, $"This node's copy of the data is corrupt and is being replaced; use another node. ({damage.Message})", damage);
        }
        catch (DamagedFileException damage) when (TableStore.Owns(damage))
        {
            throw new LutraException(
                LutraError.Corrupt, $"The request needs data that is corrupt, and no other member has a copy. ({damage.Message})", damage);
        }
        catch (ObjectDisposedException closed)
        {
            throw new LutraException(LutraError.Stopped, "The node has stopped.", closed);
        }
        catch (DiskException fault)
        {
            fail(fault);
            throw new LutraException(LutraError.Stopped, $"The node is stopping: {fault.Message}. Nothing was changed.", fault);
        }
    }
}
