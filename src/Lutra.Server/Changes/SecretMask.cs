using System.Text.RegularExpressions;

namespace Lutra.Server.Changes;

/// <summary>Guesses from names and forms what is a password, to keep it off the screen. This is no access control.</summary>
/// <remarks>
/// The console gets the two public patterns from its node, so they must mean the same in JavaScript, with the flags i and m.
/// </remarks>
internal static partial class SecretMask
{
    /// <summary>Matches within the name of a key, or of a field in a text, whose whole value is a secret.</summary>
    public const string NamePattern = "passw(or)?d|passphrase|pwd|secret|token|credential|connection[-_.]?string"
        + "|(api|access|account|private|signing|encryption|master|licen[sc]e)[-_./]?key"
        + @"|(?<![a-z])(pass|dsn)(?![a-z])|([-_.]|jwt.)key(?![\w./-])";

    /// <summary>Matches where a secret within a text begins.</summary>
    public const string ContentPattern = $"{BeforeField}|{BeforeUrlPassword}|{BeforePrivateKey}|{BeforeBase64Line}";

    // ${NAME} only says where a secret will come from.
    private const string NoPlaceholder = """(?![ \t]*["']?\$\{\w+\}(["'\s,;@]|$))""";
    private const string BeforeField = $$"""({{NamePattern}})[\w.-]{0,32}\\?["']?[ \t]*[:=]{{NoPlaceholder}}[ \t]*""";
    private const string BeforeUrlPassword = $$"""://[^/\s:@"]{0,256}:{{NoPlaceholder}}(?=[^/\s"]{1,256}@)""";
    private const string BeforePrivateKey = "-----BEGIN[ A-Z]{0,32}PRIVATE KEY[ A-Z]{0,8}-----";
    private const string BeforeBase64Line = @"^[ \t]*(?![0-9a-f]+\r?$)(?=[a-z0-9+/]{64,70}\r?$)";

    // The forms of a field's value. One whose end is missing takes the rest of the text.
    private const string InDoubleQuotes = """[^"\\]*(\\[\s\S][^"\\]*)*""";
    private const string InSingleQuotes = "[^']*(''[^']*)*";
    private const string InBrackets =
        $$"""[{\[] (?> "{{InDoubleQuotes}}"? | [^"{}\[\]]+ | (?<open>[{\[]) | (?<-open>[}\]]) )* [}\]]? [^\s,"}\]]*""";

    // It ends before the next field of a connection string or of JSON. At the end of its line, it goes on as a block of YAML does.
    private const string Bare = $$"""(?> (?! ;[\w ]{1,40}= | ,[ ]*" | "[ ]*[,}\]] ) . )* ( $ {{DeeperLines}} )?""";
    private const string DeeperLines =
        @"(?<= ^ (?= (?<indent>[ \t]*) (?<item>-[ ])? ) .* ) (?> \s*\n \k<indent> (?(item)[ ]{2}) ([ \t]|-[ ]) .* )*";

    /// <summary>The value with asterisks for its secrets. It keeps its length and its lines, so positions in it stay valid.</summary>
    public static string Hide(string key, string value) => Name().IsMatch(key) ? Stars(value) : Content().Replace(value, HideSecret);

    private static string HideSecret(Match found) =>
        found.Value[..(found.Groups["secret"].Index - found.Index)] + Stars(found.Groups["secret"].Value);

    private static string Stars(string secret) => LineText().Replace(secret, line => new string('*', line.Length));

    [GeneratedRegex(NamePattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Name();

    [GeneratedRegex(
        $$"""
          (?-x:{{BeforeField}}) ( "(?<secret>{{InDoubleQuotes}}) | '(?<secret>{{InSingleQuotes}}) | (?<secret>{{InBrackets}}|{{Bare}}) )
        | (?-x:{{BeforeUrlPassword}}) (?<secret>[^/\s"]{1,256}) (?=@)
        | (?-x:{{BeforePrivateKey}}) (?<secret>[\s\S]*?) (?=-----END|\z)
        | (?-x:{{BeforeBase64Line}}) (?<secret>.*)
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.ExplicitCapture)]
    private static partial Regex Content();

    [GeneratedRegex(@"[^\s\ufeff][^\r\n]*")]
    private static partial Regex LineText();
}
