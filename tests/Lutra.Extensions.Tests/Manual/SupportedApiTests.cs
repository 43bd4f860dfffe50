using System.ComponentModel;
using System.Reflection;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>Lutra.Node shows only the API that docs/reference/guarantees.md names, and its engine gains no public types.</summary>
public sealed class SupportedApiTests
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly string[] Projects = ["Lutra.Node", "Lutra.Keyspace", "Lutra.Storage"];

    private static readonly string[] Supported =
    [
        "BackupGap", "BackupObject", "BackupOptions", "BackupRestoreOptions", "BackupStatus", "DirectoryDestination", "IBackupDestination",
        "LutraNode", "LutraNodeOptions", "LutraVersion", "NodeEvent", "NodeEventLevel", "RestoredBackup", "RestoredNode",
    ];

    private static IEnumerable<Type> Types =>
        Projects.SelectMany(project => Assembly.Load(project).GetExportedTypes()).Where(type => !type.IsNested);

    [Fact]
    public void Only_the_supported_types_are_visible() =>
        Assert.Equal(Supported, Types.Where(type => !IsHidden(type)).Select(type => type.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void Every_hidden_type_was_already_public_in_a_release()
    {
        var released = Projects.Select(project => Path.Combine(Repository.Root(), "src", project, "PublicAPI.Shipped.txt"))
            .SelectMany(File.ReadLines);
        Assert.Empty(Types.Where(IsHidden).Select(type => type.FullName!).Except(released));
    }

    [Fact]
    public void No_visible_member_leads_to_a_hidden_type() => Assert.Empty(
        from type in Types
        where !IsHidden(type)
        from member in type.GetMembers(Declared)
        where !IsHidden(member) && SignatureOf(member).Any(MentionsHidden)
        select $"{type.Name}.{member.Name}");

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>()?.State == EditorBrowsableState.Never;

    private static IEnumerable<Type> SignatureOf(MemberInfo member) => member switch
    {
        PropertyInfo property => [property.PropertyType],
        MethodInfo { IsSpecialName: false } method => method.GetParameters().Select(each => each.ParameterType).Append(method.ReturnType),
        _ => [],
    };

    private static bool MentionsHidden(Type type) =>
        IsHidden(type) || type.GetGenericArguments().Any(MentionsHidden)
        || (type.HasElementType && MentionsHidden(type.GetElementType()!));
}
