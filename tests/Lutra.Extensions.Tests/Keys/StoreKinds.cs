using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Lutra.Keyspace.Model;

namespace Lutra.Extensions.Tests.Keys;

/// <summary>The three ways to reach a store.</summary>
public sealed class StoreKinds() : TheoryData<string>("node", "grpc", "rest")
{
    internal static ILutraClient Open(RunningStore store, string kind) => kind switch
    {
        "node" => store.Node.As(Caller.Inside),
        "grpc" => store.Connect(),
        _ => store.Connect(LutraTransport.Rest),
    };
}
