using System.IO.Pipes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Tests;

public sealed class StandardStreamTests
{
    [Fact]
    public void A_reader_that_has_gone_is_told_apart_from_a_full_disk()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has /dev/full.");
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        writer.DisposeLocalCopyOfClientHandle();
        Assert.True(FailureOf((int)writer.SafePipeHandle.DangerousGetHandle()).ReaderHasGone);

        using var full = File.OpenHandle("/dev/full", access: FileAccess.Write);
        Assert.False(FailureOf((int)full.DangerousGetHandle()).ReaderHasGone);
    }

    private static StandardOutputException FailureOf(int descriptor)
    {
        using var stream = new StandardStream(descriptor);
        return Assert.Throws<StandardOutputException>(() => stream.Write("otter"u8));
    }
}
