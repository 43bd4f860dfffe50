using Lutra;

public static class Deployment
{
    public static async Task RunAsync(ILutraClient store)
    {
        await using var held = await store.Locks.AcquireAsync("locks/deploy");
        await store.ApplySettingsAsync("shop/", """{"Port": 80}""");
        await store.IncrementAsync("deployments");
    }
}
