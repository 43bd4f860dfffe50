using System.Text.RegularExpressions;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.OpenApi;

/// <summary>Compares the headers that routes declare with openapi.json and the reference. RetryTests checks their effect.</summary>
public sealed partial class RouteHeaderTests
{
    [Theory]
    [InlineData("Idempotency-Key")]
    [InlineData("If-Match")]
    [InlineData("If-None-Match")]
    public void The_document_has_a_header_exactly_where_a_route_honors_it(string name)
    {
        var header = name == "Idempotency-Key" ? RouteHeaders.IdempotencyKey : RouteHeaders.Preconditions;
        Assert.All(ApiDocument.Own.Operations, one =>
        {
            var path = one.Path == "/config/" ? "/config/{prefix}" : one.Path;
            var route = RestRoutes.All.Single(each => each.Name == $"{one.Verb} {path}");
            var isDocumented = one.Operation.TryGetProperty("parameters", out var parameters)
                && parameters.EnumerateArray().Any(each => ApiDocument.Own.Resolve(each).GetProperty("name").ValueEquals(name));
            Assert.Equal(route.Honors.HasFlag(header), isDocumented);
        });
    }

    [Fact]
    public void The_reference_lists_what_each_route_declares()
    {
        var declared = RestRoutes.All.Where(route => route.Honors != RouteHeaders.None || route.RefusesIdempotencyKey).Select(route =>
            $"{route.Name.Split("/{")[0]}: {Cell(route, RouteHeaders.IdempotencyKey)} | {Cell(route, RouteHeaders.Preconditions)}");
        var listed =
            from row in Row().Matches(RepositoryFiles.Read("docs/reference/rest.md"))
            from request in row.Groups[1].Value.Split("`, `")
            select $"{request}: {row.Groups[2].Value}";
        Assert.Equal(declared.Distinct().Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    private static string Cell(RestRoute route, RouteHeaders header) =>
        route.Honors.HasFlag(header) ? "yes"
        : (header == RouteHeaders.IdempotencyKey ? route.RefusesIdempotencyKey : route.Method != "GET") ? "refused"
        : "no";

    [GeneratedRegex(@"\| `(.+)` \| ((?:yes|no|refused) \| \w+) \|")]
    private static partial Regex Row();
}
