using Generated;
using Generated.Models;
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;
using Microsoft.Kiota.Http.HttpClientLibrary;

using var http = KiotaClientFactory.Create();
var client = new ApiClient(new DefaultRequestAdapter(new AnonymousAuthenticationProvider(), httpClient: http) { BaseUrl = args[0] });
Console.WriteLine($"{(await ProblemAsync("app/a")).Status} without a token");
var login = await client.Auth.Login.PostAsync(new() { Name = "root", Password = args[1] });
http.DefaultRequestHeaders.Authorization = new("Bearer", login.TokenProp);

string[] keys = ["app/a", "app/b c", "app/mail/host"];
foreach (var (index, key) in keys.Index())
    await client.Key[key].PutAsync(new() { Value = $"{index + 1}" });
foreach (var key in keys)
{
    var found = await client.Key[key].GetAsync();
    Console.WriteLine($"{found.Key}={found.Value}");
}

var transaction = new Transaction
{
    Compare = [new() { Key = "app/a", Revision = (await client.Key["app/a"].GetAsync()).Revision }],
    Then = [new() { Put = new() { Key = "app/a", Value = "4" } }],
    Else = [new() { Get = new() { Key = "app/a" } }],
};
for (var round = 0; round < 2; round++)
    Console.WriteLine($"transaction: {((await client.Txn.PostAsync(transaction)).Succeeded.Value ? "succeeded" : "failed")}");

var page = await client.Keys.GetAsync(request => request.QueryParameters = new() { Prefix = "app/", Delimiter = "/" });
Console.WriteLine($"folder: {page.Folders.Single().Prefix}");
var problem = await ProblemAsync("missing");
Console.WriteLine($"{problem.Status} {problem.Title}");
Console.WriteLine($"node: {(await client.Status.GetAsync()).NodeId.String}");

async Task<Problem> ProblemAsync(string key)
{
    try
    {
        throw new InvalidOperationException($"Read {(await client.Key[key].GetAsync()).Key}.");
    }
    catch (Problem refused)
    {
        return refused;
    }
}
