using System.Text;
using Lutra.Client.Rest;

namespace Lutra.Client.Tests.Rest;

public sealed class TargetTests
{
    [Theory]
    [InlineData("name", "/key/name")]
    [InlineData("a/b-c_d.e~f", "/key/a/b-c_d.e~f")]
    [InlineData("a b", "/key?key_base64=YSBi")]
    [InlineData("a%2Fb", "/key?key_base64=YSUyRmI")]
    [InlineData("a//b", "/key?key_base64=YS8vYg")]
    [InlineData("/a", "/key?key_base64=L2E")]
    [InlineData("a/", "/key?key_base64=YS8")]
    [InlineData("a/../b", "/key?key_base64=YS8uLi9i")]
    [InlineData(".", "/key?key_base64=Lg")]
    [InlineData("...", "/key/...")]
    [InlineData("grün", "/key?key_base64=Z3LDvG4")]
    [InlineData("", "/key?key_base64=")]
    public void Only_keys_that_nothing_on_the_way_would_change_go_in_the_path(string key, string target) =>
        Assert.Equal(target, KeyUrl.Of(Encoding.UTF8.GetBytes(key)));

    [Fact]
    public void Long_keys_do_not_go_in_the_path()
    {
        Assert.StartsWith("/key/a", KeyUrl.Of(Encoding.UTF8.GetBytes(new string('a', 2048))), StringComparison.Ordinal);
        Assert.StartsWith("/key?", KeyUrl.Of(Encoding.UTF8.GetBytes(new string('a', 2049))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localhost:2379", "http://localhost:2379/")]
    [InlineData(":8080", "http://localhost:8080/")]
    [InlineData("https://10.0.0.7:2379/store", "https://10.0.0.7:2379/store")]
    [InlineData("[::1]:2379", "http://[::1]:2379/")]
    [InlineData("[::1]", "http://[::1]:2379/")]
    [InlineData("::1", "http://[::1]:2379/")]
    [InlineData("localhost", "http://localhost:2379/")]
    [InlineData("10.0.0.7", "http://10.0.0.7:2379/")]
    [InlineData("https://store.example", "https://store.example/")]
    public void Endpoints_are_read(string text, string url) => Assert.Equal(url, Endpoints.Parse(text).ToString());

    [Theory]
    [InlineData("")]
    [InlineData("ftp://x:1")]
    [InlineData("http://x:1/?a")]
    [InlineData("x:99999")]
    [InlineData("a b:1")]
    public void What_is_no_endpoint_is_named(string text)
    {
        var refused = Assert.Throws<LutraException>(() => Endpoints.Parse(text));
        Assert.Equal(LutraError.InvalidArgument, refused.Error);
        Assert.Contains($"'{text}'", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://root:secret@x:1", "https://***@x:1")]
    [InlineData("root:secret@x:1", "***@x:1")]
    [InlineData("http://secret@x:1", "http://***@x:1")]
    [InlineData("ftp://root:se@cr://et@x", "ftp://***@x")]
    [InlineData("https://root:sec,ret@x:1", "https://root:***")]
    [InlineData("https://root:se=cret@x:1", "https://***")]
    [InlineData("root:sec,ret@x:1", "root:***")]
    [InlineData("root:secret", "root:***")]
    [InlineData("x:1,password=secret", "password=***")]
    [InlineData("x:1,password=se@cret", "***")]
    [InlineData("Endpoints=x:1;User=shop;Password=secret", "Endpoints=***")]
    [InlineData("https://root:secret@x:1?a=b", "https://***@x:1?a=***")]
    public void A_password_in_an_endpoint_is_not_repeated(string text, string shown) => Assert.StartsWith(
        $"'{shown}' is", Assert.Throws<LutraException>(() => Endpoints.ParseList(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_list_of_endpoints_may_have_blanks()
    {
        Assert.Equal(["a", "b"], Endpoints.ParseList(" a:1 , b:2 ,").Select(uri => uri.Host));
        Assert.Throws<LutraException>(() => Endpoints.ParseList(" , "));
    }

    [Fact]
    public void F01_an_endpoint_and_a_list_of_them_have_a_length()
    {
        Assert.Contains("2049 characters", Assert.Throws<LutraException>(() => Endpoints.Parse(new string('a', 2049))).Message, StringComparison.Ordinal);
        Assert.Equal(100, Endpoints.ParseList(string.Concat(Enumerable.Repeat(":1,", 100))).Count);
        Assert.Contains(
            "101 endpoints", Assert.Throws<LutraException>(() => Endpoints.ParseList(string.Concat(Enumerable.Repeat(":1,", 101)))).Message, StringComparison.Ordinal);
    }
}
