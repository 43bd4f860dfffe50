using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Rest;

public sealed class ErrorTests
{
    [Theory]
    [InlineData(LutraError.InvalidArgument, 400, "invalid_argument")]
    [InlineData(LutraError.Denied, 403, "denied")]
    [InlineData(LutraError.KeyNotFound, 404, "key_not_found")]
    [InlineData(LutraError.LeaseNotFound, 404, "lease_not_found")]
    [InlineData(LutraError.Compacted, 409, "compacted")]
    [InlineData(LutraError.FutureRevision, 409, "future_revision")]
    [InlineData(LutraError.TooLarge, 413, "too_large")]
    [InlineData(LutraError.IdempotencyKeyReused, 422, "idempotency_key_reused")]
    [InlineData(LutraError.Unavailable, 503, "unavailable")]
    [InlineData(LutraError.Overloaded, 503, "overloaded")]
    [InlineData(LutraError.Stopped, 503, "stopped")]
    [InlineData(LutraError.OutcomeUnknown, 504, "outcome_unknown")]
    [InlineData(LutraError.NoSpace, 507, "no_space")]
    public async Task Every_refusal_has_a_status_a_code_and_the_stores_message(LutraError error, int status, string code)
    {
        await using var server = await FailingServer.StartAsync();
        server.Failure = new LutraException(error, "Because of the otters.") { Leader = new LeaderHint("7", "10.0.0.7:2379") };
        var answer = await server.SendAsync("PUT", "/key/a", "Lutra-Test: artificial\r\n");
        Assert.Equal(status, answer.Status);
        Assert.Equal(code, answer.Json.GetProperty("code").GetString());
        Assert.Equal($"urn:lutra:problem:{code}", answer.Json.GetProperty("type").GetString());
        Assert.Equal("Because of the otters.", answer.Json.GetProperty("detail").GetString());
        Assert.Equal(7, answer.Json.GetProperty("leader_id").GetInt32());
        Assert.Equal("http://10.0.0.7:2379", answer.Json.GetProperty("leader").GetProperty("client_url").GetString());
        Assert.Equal(status == 503, answer.Headers.ContainsKey("Retry-After"));
    }

    [Fact]
    public async Task Every_store_error_is_mapped_to_a_status()
    {
        await using var server = await FailingServer.StartAsync();
        foreach (var error in Enum.GetValues<LutraError>())
        {
            server.Failure = new LutraException(error, "No.");
            Assert.NotEqual(500, (await server.SendAsync("GET", "/key/a", "Lutra-Test: artificial\r\n")).Status);
        }
    }

    [Fact]
    public async Task A_leader_with_a_text_label_is_a_json_string()
    {
        await using var server = await FailingServer.StartAsync();
        server.Failure = new LutraException(LutraError.Unavailable, "No.") { Leader = new LeaderHint("otter", null) };
        Assert.Equal("otter", (await server.SendAsync("GET", "/key/a")).Json.GetProperty("leader_id").GetString());
        var text = await server.SendAsync("GET", "/key/a", "Accept: text/plain\r\n");
        Assert.Equal("text/plain; charset=utf-8", text.Headers["Content-Type"]);
        Assert.Equal("Unavailable: No.\n", text.Text);
    }

    [Fact]
    public async Task An_internal_error_reveals_no_details()
    {
        await using var server = await FailingServer.StartAsync();
        server.Failure = new FormatException("secret");
        var answer = await server.SendAsync("GET", "/key/a");
        Assert.Equal(500, answer.Status);
        Assert.Equal("internal_error", answer.Json.GetProperty("code").GetString());
        Assert.DoesNotContain("secret", answer.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(" at ", answer.Text, StringComparison.Ordinal);
    }
}
