using System.Text;

namespace Lutra.Server.Tests.Support;

internal static class RestRequests
{
    /// <param name="line">The method and the target.</param>
    public static Task<Answer> SendAsync(this ServedNode node, string line, string body = "", string? header = null) => RawHttp.SendAsync(
        node.Server.Address.Port, line.Split(' ')[0], line.Split(' ')[1], header is null ? "" : $"{header}\r\n",
        Encoding.UTF8.GetBytes(body));

    public static long Number(this Answer answer, string name)
    {
        Assert.True(answer.Status == 200, answer.Text);
        return answer.Json.GetProperty(name).GetInt64();
    }
}
