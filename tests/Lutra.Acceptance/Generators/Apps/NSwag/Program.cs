using Generated;

using var http = new HttpClient();
var client = new Client(http) { BaseUrl = args[0] };
Console.WriteLine($"{(await ProblemAsync("app/a")).Status} without a token");
var login = await client.LoginAsync(new() { Name = "root", Password = args[1] });
http.DefaultRequestHeaders.Authorization = new("Bearer", login.Token1);

string[] keys = ["app/a", "app/b c", "app/mail/host"];
foreach (var (index, key) in keys.Index())
    await client.PutKeyAsync(key, null, null, null, null, null, null, null, null, null, new() { Value = $"{index + 1}" });
foreach (var key in keys)
{
    var found = await GetAsync(key);
    Console.WriteLine($"{found.Key}={found.Value}");
}

var transaction = new Transaction
{
    Compare = [new() { Key = "app/a", Revision = (await GetAsync("app/a")).Revision }],
    Then = [new() { Put = new() { Key = "app/a", Value = "4" } }],
    Else = [new() { Get = new() { Key = "app/a" } }],
};
for (var round = 0; round < 2; round++)
    Console.WriteLine($"transaction: {((await client.TransactAsync(null, transaction)).Succeeded ? "succeeded" : "failed")}");

var page = await client.ListKeysAsync(
    null, null, prefix: "app/", null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
    null, delimiter: "/");
Console.WriteLine($"folder: {page.Folders.Single().Prefix}");
var problem = await ProblemAsync("missing");
Console.WriteLine($"{problem.Status} {problem.Title}");
Console.WriteLine($"node: {(await client.StatusAsync()).Node_id}");

Task<KeyValue> GetAsync(string key) => client.GetKeyAsync(key, null, null, null, null, null);

async Task<Problem> ProblemAsync(string key)
{
    try
    {
        throw new InvalidOperationException($"Read {(await GetAsync(key)).Key}.");
    }
    catch (ApiException<Problem> refused)
    {
        return refused.Result;
    }
}
