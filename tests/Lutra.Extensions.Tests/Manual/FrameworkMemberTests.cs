using System.Reflection;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>
/// A framework may add a virtual member, or an interface member with a body. Our class then inherits it without a compiler's warning,
/// and the inherited code may lack our guarantees.
/// </summary>
public sealed class FrameworkMemberTests
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly string[] Assemblies =
    [
        "Lutra.Extensions.Hosting", "Lutra.Extensions.Node", "Lutra.Extensions.Orleans", "Lutra.Extensions.OutputCaching",
    ];

    // Each of these does what our own would.
    private static readonly string[] Considered =
    [
        "BackgroundService.Dispose()",
        "BackgroundService.StartAsync(CancellationToken)",
        "BackgroundService.StopAsync(CancellationToken)",
        "BackgroundService.get_ExecuteTask()",
        "ConfigurationProvider.GetChildKeys(IEnumerable`1, String)",
        "ConfigurationProvider.Load()",
        "ConfigurationProvider.Set(String, String)",
        "ConfigurationProvider.ToString()",
        "ConfigurationProvider.TryGet(String, String&)",
        "TypeManifestProviderBase.get_Key()",

        // These call our overloads for one key as a string, or for one tag.
        "HybridCache.GetOrCreateAsync(ReadOnlySpan`1, TState, Func`3, HybridCacheEntryOptions, IEnumerable`1, CancellationToken)",
        "HybridCache.GetOrCreateAsync(ReadOnlySpan`1, TState, Func`4, HybridCacheEntryOptions, IEnumerable`1, CancellationToken)",
        "HybridCache.RemoveAsync(IEnumerable`1, CancellationToken)",
        "HybridCache.RemoveByTagAsync(IEnumerable`1, CancellationToken)",
    ];

    [Fact]
    public void Every_inherited_member_of_a_framework_has_been_considered()
    {
        var inherited = Assemblies.SelectMany(name => Assembly.Load(name).GetTypes()).Where(type => type.IsClass)
            .SelectMany(ReplaceableMembersOf).Where(IsOfFramework).Select(Describe).Distinct().Order(StringComparer.Ordinal).ToArray();
        Assert.True(inherited.SequenceEqual(Considered.Order(StringComparer.Ordinal)), $"Inherited now:\n{string.Join('\n', inherited)}");
    }

    private static IEnumerable<MethodInfo> ReplaceableMembersOf(Type type) => type.GetMethods(Instance)
        .Concat(type.GetInterfaces().SelectMany(each => type.GetInterfaceMap(each).TargetMethods).OfType<MethodInfo>())
        .Where(method => method is { IsVirtual: true, IsFinal: false, IsAbstract: false });

    private static bool IsOfFramework(MethodInfo method) =>
        method.DeclaringType!.Assembly.GetName().Name!.Split('.')[0] is not ("Lutra" or "System");

    private static string Describe(MethodInfo method) =>
        $"{method.DeclaringType!.Name}.{method.Name}({string.Join(", ", method.GetParameters().Select(each => each.ParameterType.Name))})";
}
