using System.Text.Json;

namespace Lutra.Extensions.Tests.Keys;

public sealed class InvalidValueTests
{
    [Fact]
    public async Task An_error_about_a_value_names_its_key_and_keeps_its_type()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync("text", "hunter2");
        await node.PutAsync("full", $"{long.MaxValue}");
        await node.PutAsync("object", """{"Port": "none"}""");

        var number = await Assert.ThrowsAsync<FormatException>(async () => await node.IncrementAsync("text"));
        Assert.Equal("The value of 'text' is not a whole number.", number.Message);
        Assert.Null(number.InnerException);
        var overflow = await Assert.ThrowsAsync<OverflowException>(async () => await node.IncrementAsync("full"));
        Assert.Contains("'full'", overflow.Message, StringComparison.Ordinal);

        var json = await Assert.ThrowsAsync<JsonException>(async () => await node.GetJsonAsync<Mail>("object"));
        Assert.StartsWith("The value of 'object' cannot be read.", json.Message, StringComparison.Ordinal);
        Assert.Equal("$.Port", json.Path);
        var update = await Assert.ThrowsAsync<JsonException>(
            async () => await node.UpdateAsync(["object"], keys => keys.GetJson<Mail>("object")));
        Assert.Equal(json.Message, update.Message);
    }

    private sealed record Mail(int Port);
}
