using System.Reflection;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>
/// A framework may add a virtual member, or an interface member with a body. Our class then inherits it without a compiler's warning,
/// and the inherited code may lack our guarantees. It may also add an interface that extends one of ours, and prefer those who have it.
/// </summary>
public sealed class FrameworkMemberTests
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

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

    private static readonly string[] ConsideredInterfaces =
    [
        // These are for other jobs.
        "IAsyncValidateOptions`1 extends IValidateOptions`1",
        "IConfigureNamedOptions`1 extends IConfigureOptions`1",
        "IDistributedLockUpgradeableHandle extends IDistributedSynchronizationHandle",
        "IHostedLifecycleService extends IHostedService",
        "ILogger`1 extends ILogger",
        "IMembershipTableSystemTarget extends IMembershipTable",

        // Without it, Data Protection says that it cannot delete keys.
        "IDeletableXmlRepository extends IXmlRepository",

        // Without it, the middleware passes arrays, which we would need anyway.
        "IOutputCacheBufferStore extends IOutputCacheStore",
    ];

    private static IEnumerable<Type> Classes =>
        Directory.EnumerateDirectories(Path.Combine(Repository.Root(), "src"), "Lutra.Extensions.*")
            .SelectMany(project => Assembly.Load(Path.GetFileName(project)).GetTypes()).Where(type => type.IsClass);

    [Fact]
    public void Every_inherited_member_of_a_framework_has_been_considered() => AssertSame(
        Considered, Classes.SelectMany(ReplaceableMembersOf).Where(method => IsOfFramework(method.DeclaringType!)).Select(Describe));

    [Fact]
    public void Every_interface_that_extends_one_of_ours_has_been_considered() => AssertSame(
        ConsideredInterfaces,
        from type in Classes
        from ours in type.GetInterfaces().Where(IsOfFramework)
        from wider in ours.Assembly.GetExportedTypes()
        where wider.IsInterface && wider.GetInterfaces().Any(each => each.Name == ours.Name)
        where type.GetInterfaces().All(each => each.Name != wider.Name)
        select $"{wider.Name} extends {ours.Name}");

    [Fact]
    public void The_search_finds_a_virtual_member_and_an_interface_member_with_a_body() => Assert.Equal(
        ["Base.Inherited()", "IGrown.Added()"],
        ReplaceableMembersOf(typeof(Ours)).Where(method => method.DeclaringType != typeof(object)).Select(Describe));

    private static void AssertSame(string[] considered, IEnumerable<string> found)
    {
        var now = found.ToHashSet();
        Assert.True(now.SetEquals(considered), $"New: {string.Join("; ", now.Except(considered))}\n"
            + $"Gone: {string.Join("; ", considered.Except(now))}");
    }

    private static IEnumerable<MethodInfo> ReplaceableMembersOf(Type type) => type.GetMethods(Instance)
        .Concat(type.GetInterfaces().SelectMany(each => type.GetInterfaceMap(each).TargetMethods).OfType<MethodInfo>())
        .Where(method => method is { IsVirtual: true, IsFinal: false, IsAbstract: false });

    private static bool IsOfFramework(Type type) => type.Assembly.GetName().Name!.Split('.')[0] is not ("Lutra" or "System");

    private static string Describe(MethodInfo method) =>
        $"{method.DeclaringType!.Name}.{method.Name}({string.Join(", ", method.GetParameters().Select(each => each.ParameterType.Name))})";

    private interface IGrown
    {
        int Added() => 0;

        int Implemented() => 0;
    }

    private class Base
    {
        public virtual int Inherited() => 0;
    }

    private sealed class Ours : Base, IGrown
    {
        int IGrown.Implemented() => 1;
    }
}
