using System.Text.Json;
using System.Text.RegularExpressions;
using Lutra.Server.Rest;
using Lutra.Server.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Lutra.Server.Tests.OpenApi;

/// <summary>Compares openapi.json with the routes and with the rules of OpenAPI 3.1.</summary>
public sealed partial class DocumentTests
{
    private static readonly string[] AllVerbs = ["GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS"];
    private readonly ApiDocument document = ApiDocument.Own;

    [Fact]
    public async Task Mapped_routes_and_documented_routes_are_the_same()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var application = WebApplication.CreateSlimBuilder().Build();
        application.MapLutra(node, "/store").AllowAnonymous();
        var mapped =
            from endpoint in ((IEndpointRouteBuilder)application).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            let path = endpoint.RoutePattern.RawText!["/store".Length..].Replace("{**", "{", StringComparison.Ordinal)
            from verb in endpoint.Metadata.GetRequiredMetadata<RestPath>().Methods
            where verb != "HEAD"
            select $"{verb} {path}";

        // OpenAPI has no empty path parameters, so the document has a path of its own for that case.
        Assert.Equal(
            mapped.Concat(["GET /config/", "PUT /config/"]).Order(StringComparer.Ordinal),
            document.Operations.Select(one => $"{one.Verb} {one.Path}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Every_route_accepts_its_methods_and_refuses_others_with_Allow()
    {
        await using var server = await RunningServer.StartAsync();

        // Otherwise a watch would never end.
        await server.Store.StopAsync();
        foreach (var route in RestRoutes.Table.Paths)
        {
            var target = Parameter().Replace(route.Template, "7");
            foreach (var verb in AllVerbs)
            {
                var answer = await server.SendAsync(verb, target, "Lutra-Test: artificial\r\n");
                if (route.Methods.Contains(verb))
                {
                    Assert.True(answer.Status != 405, $"{verb} {target} is listed and refused.");
                }
                else
                {
                    Assert.True(answer.Status == 405, $"{verb} {target} is not listed, and answers {answer.Status}.");
                    Assert.Equal(route.Methods.Order(), answer.Headers["Allow"].Split(", ").Order());
                }
            }

            // HEAD is GET without a body, except for endless responses.
            Assert.Equal(route.Methods.Contains("GET") && route.Template is not ("/watch" or "/raft/stream"), route.Methods.Contains("HEAD"));
        }
    }

    [Fact]
    public async Task The_served_document_is_the_file_in_the_repository()
    {
        await using var server = await RunningServer.StartAsync();
        var answer = await server.SendAsync("GET", "/openapi.json");
        Assert.Equal("application/json", answer.Headers["Content-Type"]);
        Assert.Equal(RepositoryFiles.Read("src/Lutra.Server/Rest/OpenApi/openapi.json"), answer.Text);
        Assert.Equal("3.1.0", answer.Json.GetProperty("openapi").GetString());
    }

    [Fact]
    public void The_document_has_the_version_of_the_build()
    {
        var version = typeof(LutraServer).Assembly.GetName().Version!.ToString(3);
        Assert.Equal(version, document.Root.GetProperty("info").GetProperty("version").GetString());
    }

    [Fact]
    public void References_resolve_and_every_component_is_used()
    {
        var references = References(document.Root).ToHashSet();
        foreach (var reference in references)
            document.Resolve(JsonElement.Parse($$"""{"$ref":"{{reference}}"}"""));
        foreach (var kind in document.Root.GetProperty("components").EnumerateObject().Where(one => one.Name != "securitySchemes"))
        {
            // A watch message is the text of a stream, to which OpenAPI cannot refer.
            foreach (var component in kind.Value.EnumerateObject().Where(one => one.Name is not ("WatchMessage" or "WatchEvent")))
                Assert.Contains($"#/components/{kind.Name}/{component.Name}", references);
        }
    }

    [Fact]
    public void Operations_have_unique_ids_summaries_and_responses()
    {
        var operations = document.Operations.ToList();
        Assert.Equal(operations.Count, operations.Select(one => one.Operation.GetProperty("operationId").GetString()).Distinct().Count());
        var tags = document.Root.GetProperty("tags").EnumerateArray().Select(tag => tag.GetProperty("name").GetString()).ToHashSet();
        foreach (var (path, verb, operation) in operations)
        {
            Assert.NotEmpty(operation.GetProperty("summary").GetString()!);
            Assert.All(operation.GetProperty("tags").EnumerateArray(), tag => Assert.Contains(tag.GetString(), tags));
            Assert.NotEmpty(operation.GetProperty("responses").EnumerateObject());
            foreach (var response in operation.GetProperty("responses").EnumerateObject())
            {
                Assert.Matches("^[1-5][0-9][0-9]$", response.Name);
                Assert.True(document.Resolve(response.Value).TryGetProperty("description", out _), $"{verb} {path}: {response.Name} has no description.");
            }

            if (operation.TryGetProperty("requestBody", out var body))
                Assert.NotEmpty(body.GetProperty("content").EnumerateObject());
        }
    }

    [Fact]
    public void Path_parameters_match_their_path()
    {
        foreach (var (path, verb, operation) in document.Operations)
        {
            var parameters = operation.TryGetProperty("parameters", out var given) ? given.EnumerateArray().Select(document.Resolve).ToList() : [];

            // Generators confuse parameters of one name, even if they are in different places.
            var keys = parameters.Select(one => one.GetProperty("name").GetString()).ToList();
            Assert.True(keys.Count == keys.Distinct().Count(), $"{verb} {path}: a parameter is there twice.");
            Assert.Equal(
                PathParameter().Matches(path).Select(match => match.Groups[1].Value),
                parameters.Where(one => one.GetProperty("in").GetString() == "path").Select(one => one.GetProperty("name").GetString()!));
            foreach (var parameter in parameters)
            {
                Assert.Contains(parameter.GetProperty("in").GetString(), new[] { "path", "query", "header" });
                Assert.True(parameter.TryGetProperty("schema", out _), $"{verb} {path}: {parameter.GetProperty("name")} has no schema.");
                Assert.True(parameter.GetProperty("in").GetString() != "path" || parameter.GetProperty("required").GetBoolean());
            }
        }
    }

    /// <summary>The error for an unknown parameter lists the parameters that a call accepts.</summary>
    [Fact]
    public async Task Documented_query_parameters_are_the_accepted_ones()
    {
        await using var server = await RunningServer.StartAsync();
        foreach (var (path, verb, operation) in document.Operations.Where(one => !one.Path.StartsWith("/raft/", StringComparison.Ordinal)))
        {
            var answer = await server.SendAsync(verb, $"{PathParameter().Replace(path, "7")}?nobody=knows", "Lutra-Test: artificial\r\n");
            if (new BadInput.Askable(path, verb, operation).IgnoresUnknownParameters)
                continue;
            Assert.True(answer.Status == 400, $"{verb} {path}: {answer.Status}");
            var detail = answer.Json.GetProperty("detail").GetString()!;
            Assert.StartsWith("Unknown query parameter 'nobody'. This route accepts", detail, StringComparison.Ordinal);
            string[] takes = detail.EndsWith("accepts none.", StringComparison.Ordinal) ? [] : detail[(detail.IndexOf("accepts: ", StringComparison.Ordinal) + 9)..^1].Split(", ");
            var told = operation.TryGetProperty("parameters", out var given)
                ? given.EnumerateArray().Select(document.Resolve).Where(one => one.GetProperty("in").GetString() == "query").Select(one => one.GetProperty("name").GetString()!)
                : [];

            if (path == "/config/{prefix}")
                told = told.Append("prefix");

            // The key is in the path or in the query, which are two paths in the document.
            var key = path.StartsWith("/key", StringComparison.Ordinal) && path != "/keys" || path.StartsWith("/kv/", StringComparison.Ordinal);
            Assert.Equal(
                takes.Where(name => !key || name is not ("key" or "key_base64")).Order(), told.Where(name => !key || name is not ("key" or "key_base64")).Order());
        }
    }

    private static IEnumerable<string> References(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(one => one.NameEquals("$ref") ? [one.Value.GetString()!] : References(one.Value)),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(References),
        _ => [],
    };

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Parameter();

    [GeneratedRegex(@"\{([^}]*)\}")]
    private static partial Regex PathParameter();
}
