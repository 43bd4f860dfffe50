using System.Runtime.InteropServices;
using Lutra.Abstractions.Streams;

namespace Lutra.Cli.Output;

/// <summary>Standard output could not be written, because the disk is full or the reader has gone.</summary>
internal sealed class StandardOutputException(string reason, bool readerHasGone) : Exception($"Standard output cannot be written: {reason.TrimEnd('.')}.")
{
    /// <summary>As in <c>lutra get --prefix log/ | head</c>, which is no error.</summary>
    public bool ReaderHasGone => readerHasGone;
}

/// <summary>
/// A file descriptor that was given to this process. Unlike the streams of <see cref="Console"/> it reports a closed pipe, and unlike
/// <see cref="FileStream"/> it continues at the position where other processes stopped.
/// </summary>
internal sealed partial class StandardStream(int descriptor) : UnseekableStream
{
    private const int Interrupted = 4;
    private const int WouldBlockLinux = 11;
    private const int WouldBlockMac = 35;
    private const int BrokenPipe = 32;

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var written = WriteDescriptor(descriptor, in MemoryMarshal.GetReference(bytes), bytes.Length);
            if (written >= 0)
            {
                bytes = bytes[(int)written..];
                continue;
            }

            var error = Marshal.GetLastPInvokeError();

            // Another process has made the descriptor non-blocking.
            if (error is WouldBlockLinux or WouldBlockMac)
                WaitUntilWritable();
            else if (error != Interrupted)
                throw new StandardOutputException(Marshal.GetPInvokeErrorMessage(error), readerHasGone: error == BrokenPipe);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private void WaitUntilWritable()
    {
        const short writable = 4;
        const int noTimeout = -1;
        var wait = new PollDescriptor(descriptor, writable, 0);
        _ = Poll(ref wait, 1, noTimeout);
    }

    /// <summary>struct pollfd of poll(2).</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollDescriptor(int Descriptor, short Events, short Result);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollDescriptor descriptors, nuint count, int timeoutMillis);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteDescriptor(int descriptor, in byte buffer, nint count);
}
