using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>What an editor shows of the packages that applications call, read from their XML files.</summary>
public sealed class IntelliSenseTests
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly string[] Packages =
    [
        "Abstractions", "Recipes", "Settings", "Client",
        "Extensions.Hosting", "Extensions.Node", "Extensions.Orleans", "Extensions.OutputCaching",
    ];

    // The rest of the node's package is for those who write a server or a destination of backups.
    private static readonly Type[] OfNode = [typeof(LutraNode), typeof(LutraNodeOptions), typeof(global::Lutra.Node.NodeEvent)];

    // These end without failing, or are implemented by the application.
    private static readonly string[] NeverFail =
        ["DisposeAsync", "StopAsync", "StartInMemoryAsync", "ILeaderService.RunAsync", "IScheduledJob.RunAsync"];

    private static readonly Dictionary<string, XElement> Comments = Packages.Append("Node")
        .SelectMany(package => XDocument.Load(Path.Combine(AppContext.BaseDirectory, $"Lutra.{package}.xml")).Descendants("member"))
        .DistinctBy(member => (string)member.Attribute("name")!).ToDictionary(member => (string)member.Attribute("name")!);

    private static IEnumerable<MemberInfo> Visible =>
        Packages.SelectMany(package => Assembly.Load($"Lutra.{package}").GetExportedTypes()).Concat(OfNode).Where(IsVisible)
            .SelectMany(type => type.GetMembers(Declared).Where(IsVisible).Prepend(type));

    [Fact]
    public void Every_visible_member_has_a_summary()
    {
        Assert.InRange(Visible.Count(), 500, int.MaxValue);
        AssertNone(member => !Has(member, "summary"));
    }

    [Fact]
    public void Every_call_to_the_store_lists_its_exceptions() => AssertNone(member =>
        member is MethodInfo { ReturnType.Name: "Task" or "Task`1" or "ValueTask" or "ValueTask`1" or "IAsyncEnumerable`1" }
        && !NeverFail.Contains(member.Name) && !NeverFail.Contains($"{member.DeclaringType!.Name}.{member.Name}")
        && !Has(member, "exception"));

    [Fact]
    public void No_summary_describes_exceptions_or_names_a_test() => AssertNone(member =>
        Comments.GetValueOrDefault(IdOf(member))?.Element("summary")?.Value is { } summary
        && (summary.Contains("Throws", StringComparison.Ordinal) || summary.Contains("tests/", StringComparison.Ordinal)));

    private static void AssertNone(Func<MemberInfo, bool> isWrong) => Assert.True(!Visible.Any(isWrong), string.Join(
        Environment.NewLine, Visible.Where(isWrong).Select(IdOf)));

    private static bool IsVisible(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never
        && !member.IsDefined(typeof(CompilerGeneratedAttribute)) && member switch
        {
            Type type => !type.FullName!.Contains('<', StringComparison.Ordinal),
            ConstructorInfo constructor => constructor.GetParameters().Length > 0,
            MethodInfo method => !method.IsSpecialName || method.Name.StartsWith("op_", StringComparison.Ordinal),
            FieldInfo field => !field.IsSpecialName,
            _ => true,
        };

    private static bool Has(MemberInfo member, string element) =>
        Comments.GetValueOrDefault(IdOf(member)) is { } comment && Has(comment, element, member);

    // Follows inheritdoc as an editor does. What is inherited from .NET counts as documented.
    private static bool Has(XElement comment, string element, MemberInfo member) =>
        comment.Element(element) is not null || comment.Elements("inheritdoc").Any(inherited =>
            ((string?)inherited.Attribute("path") ?? $"/{element}") == $"/{element}" && (string?)inherited.Attribute("cref") switch
            {
                null => member.DeclaringType!.GetInterfaces().SelectMany(contract => contract.GetMember(member.Name))
                    .All(declared => !IsOurs(IdOf(declared)) || Has(declared, element)),
                var id => Comments.TryGetValue(id, out var source) ? Has(source, element, member) : !IsOurs(id),
            });

    private static bool IsOurs(string id) => id[2..].StartsWith("Lutra.", StringComparison.Ordinal);

    private static string IdOf(MemberInfo member) => member switch
    {
        Type type => $"T:{type.FullName}",
        MethodBase method => $"M:{PathOf(method)}{(method.IsGenericMethod ? $"``{method.GetGenericArguments().Length}" : "")}"
            + ListOf(method.GetParameters()),
        PropertyInfo property => $"P:{PathOf(property)}{ListOf(property.GetIndexParameters())}",
        _ => $"{(member is EventInfo ? 'E' : 'F')}:{PathOf(member)}",
    };

    private static string PathOf(MemberInfo member) =>
        $"{member.DeclaringType!.Namespace}.{member.DeclaringType.Name}.{member.Name.Replace('.', '#')}";

    private static string ListOf(ParameterInfo[] parameters) =>
        parameters.Length == 0 ? "" : $"({string.Join(',', parameters.Select(parameter => NameOf(parameter.ParameterType)))})";

    private static string NameOf(Type type) => type switch
    {
        { IsByRef: true } => $"{NameOf(type.GetElementType()!)}@",
        { IsArray: true } => $"{NameOf(type.GetElementType()!)}[]",
        { IsGenericParameter: true } => $"{(type.IsGenericMethodParameter ? "``" : "`")}{type.GenericParameterPosition}",
        { IsGenericType: true } =>
            $"{type.Namespace}.{type.Name.Split('`')[0]}{{{string.Join(',', type.GetGenericArguments().Select(NameOf))}}}",
        _ => type.FullName!,
    };
}
