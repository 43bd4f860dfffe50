namespace Lutra.Fuzz.Targets;

/// <summary>A node that admits every caller and then refuses every request at once, because only the parsers of requests are tested.</summary>
internal static class StoppedNode
{
    public static LutraNode Open() => Task.Run(OpenAsync).GetAwaiter().GetResult();

    private static async Task<LutraNode> OpenAsync()
    {
        // A password is hashed before the refusal, which at the usual cost would count as a slow parser on a busy machine.
        var node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, BcryptCost = 4 });
        await node.WaitUntilReadyAsync();
        await node.CatchUpAsync(showsData: true);
        await node.StopAsync();
        return node.HasCaughtUp ? node : throw new InvalidOperationException("Requests would be refused before they are parsed.");
    }
}
