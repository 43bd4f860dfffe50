using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Lutra.Node.Platform;

/// <summary>
/// A counting semaphore that lets one thread sleep until another has work for it. On Linux it is the C library's: those of .NET either
/// spin, or wake the thread while they hold a lock that it needs at once, which costs further system calls.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Left to the finalizer: it may be signalled after its thread has ended.")]
internal sealed partial class Wakeup
{
    // Room for a sem_t of glibc or musl. The array never moves, and needs no cleanup.
    private readonly long[] native = GC.AllocateArray<long>(16, pinned: true);

    private readonly Semaphore? portable;

    public Wakeup()
    {
        if (!OperatingSystem.IsLinux() || !TryInit())
            portable = new Semaphore(0, int.MaxValue);
    }

    public void Signal()
    {
        if (portable is not null)
            portable.Release();
        else
            _ = Post(native);
    }

    /// <summary>May also return without a signal, if the wait is interrupted.</summary>
    public void Wait()
    {
        if (portable is not null)
            portable.WaitOne();
        else
            _ = Wait(native);
    }

    private bool TryInit()
    {
        try
        {
            return Init(native, isShared: 0, count: 0) == 0;
        }
        catch (EntryPointNotFoundException)
        {
            // Before glibc 2.34 the semaphores are in another library.
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "sem_init")]
    private static partial int Init(Span<long> semaphore, int isShared, uint count);

    [LibraryImport("libc", EntryPoint = "sem_post")]
    private static partial int Post(Span<long> semaphore);

    [LibraryImport("libc", EntryPoint = "sem_wait")]
    private static partial int Wait(Span<long> semaphore);
}
