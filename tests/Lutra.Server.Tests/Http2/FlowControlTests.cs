using System.IO.Pipelines;
using Lutra.Node.Admission;
using Lutra.Server.Tests.Support;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Tests.Http2;

public sealed class FlowControlTests
{
    private const int FrameBytes = 16 * 1024;

    [Fact]
    public async Task A_slow_upload_gets_a_sign_of_life_every_second()
    {
        var (sent, time, gate) = (new Pipe(), new ManualTime(), new Lock());
        var output = new FrameOutput(sent.Writer, socket: null, gate, new ClientAccounts(new()).Embedded, static () => { });
        var flow = new FlowControl(output, streamWindowBytes: 65_535, time);
        lock (gate)
        {
            for (var frames = 0; frames < 6; frames++)
            {
                time.Pass(TimeSpan.FromSeconds(0.4));
                flow.Received(FrameBytes);
            }

            // Small requests are answered soon anyway.
            time.Pass(TimeSpan.FromMinutes(1));
            flow.Received(100);
            output.WritePing(0);
        }

        var update = Frames.WindowUpdate(0, 3 * FrameBytes);
        byte[] expected = [.. update, .. update, .. Frames.Ping];
        var start = new byte[expected.Length];
        var count = await sent.Reader.AsStream().ReadAsync(start);
        Assert.Equal(expected, start[..count]);
    }
}
