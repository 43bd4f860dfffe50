namespace Lutra.Fuzz.Targets;

/// <summary>A node that admits every caller and then refuses every request at once, because only the parsers of requests are tested.</summary>
internal static class StoppedNode
{
    public static LutraNode Open() => Task.Run(OpenAsync).GetAwaiter().GetResult();

    private static async Task<LutraNode> OpenAsync()
    {
        var node = await LutraNode.StartInMemoryAsync();
        await node.CatchUpAsync(showsData: true);
        await node.StopAsync();
        return node.HasCaughtUp ? node : throw new InvalidOperationException("Requests would be refused before they are parsed.");
    }
}
