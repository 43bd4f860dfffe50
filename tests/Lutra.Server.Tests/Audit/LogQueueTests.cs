using System.Collections.Concurrent;
using Lutra.Node.Api.Host;

namespace Lutra.Server.Tests.Audit;

public sealed class LogQueueTests
{
    private readonly ConcurrentQueue<string> written = new();
    private readonly ConcurrentQueue<string> lastResort = new();
    private readonly TaskCompletionSource released = new();
    private readonly LogQueue queue;

    public LogQueueTests() => queue = new LogQueue { Warn = written.Enqueue, LastResort = lastResort.Enqueue };

    [Fact]
    public async Task A_full_queue_keeps_room_for_audit_lines_and_reports_what_it_dropped()
    {
        queue.Add(released.Task.Wait);
        Add("first", LogQueue.BytesMax);
        Add("dropped");
        Add("audit", LogQueue.BytesMaxForAudit, isAudit: true);
        Add("dropped", isAudit: true);
        Assert.Equal(new LogQueue.Loss(2, 1), queue.Dropped);

        released.SetResult();
        await Poll.UntilAsync(() => written.Contains("audit"));
        Assert.Equal(["The log sink has missed 2 lines (1 of the audit log), because it is too slow", "first", "audit"], written);
    }

    [Fact]
    public async Task Exceptions_are_reported_when_the_sink_works_again()
    {
        var isDown = true;
        queue.Warn = Write;
        queue.Add(() => Write("lost"));
        queue.Add(() => Write("lost"));
        queue.Add(() => isDown = false);
        await Poll.UntilAsync(() => !written.IsEmpty);
        Assert.Equal(["The log sink has missed 2 lines (0 of the audit log), because it threw IOException: down"], written);

        void Write(string line) => written.Enqueue(isDown ? throw new IOException("down") : line);
    }

    [Fact]
    public async Task A_flush_gives_up_once_and_says_what_is_missing()
    {
        queue.Add(released.Task.Wait);
        Add("audit", isAudit: true);
        await queue.FlushAsync();
        Assert.True(queue.FlushAsync().IsCompleted);
        await Poll.UntilAsync(() => !lastResort.IsEmpty);
        Assert.Contains("2 lines (1 of the audit log)", Assert.Single(lastResort), StringComparison.Ordinal);
        released.SetResult();
        await Poll.UntilAsync(() => written.Contains("audit"));
    }

    [Fact]
    public async Task A_line_keeps_the_scope_of_its_caller()
    {
        var scope = new AsyncLocal<string> { Value = "request" };
        queue.Add(() => written.Enqueue(scope.Value));
        await Poll.UntilAsync(() => !written.IsEmpty);
        Assert.Equal(["request"], written);
    }

    private void Add(string line, int bytes = 0, bool isAudit = false) => queue.Add(() => written.Enqueue(line), bytes / 2, isAudit);
}
