using System.Buffers;
using System.Text.RegularExpressions;

namespace Lutra.Settings.Diffs;

/// <summary>Guesses from names and forms what is a password, to keep it off the screen. This is no access control.</summary>
/// <remarks>
/// The console gets the public patterns from its node, so they must mean the same in JavaScript, with the flags i and m.
/// </remarks>
internal static partial class SecretMask
{
    /// <summary>Matches within the name of a key, or of a field in a text, whose whole value is a secret.</summary>
    public const string NamePattern = $"(passw(or)?d|passphrase|pwd|secret|{Token}|(?<!allow[-_.]?)credential|connection[-_.]?string"
        + $"|(api|access|account|private|signing|encryption|master|licen[sc]e)[-_./]?key){NoProperty}"
        + @"|(?<![a-z])(pass|dsn)(?![a-z])|([-_.]|jwt.)key(?![\w./-])";

    /// <summary>Matches where a secret within a text begins.</summary>
    public const string ContentPattern = $"{BeforeField}|{BeforeUrlPassword}|{BeforePrivateKey}|{BeforeBase64Line}";

    /// <summary>Matches the end of the name of a duration or a count. A number below 1,000 with such a name is no secret.</summary>
    public const string MeasurePattern = "(seconds|minutes|hours|days|millis|[-_.]ms|ttl|timeout|lifetime|interval|duration|max[-_.]?age"
        + "|expir(y|ation|es([-_.]?in)?)|attempts|retries|length|(?<!ac|dis)count|limit|iterations|rounds)";

    // Each character is read once for every secret that it lies in, so deeper nesting hides the rest of the text.
    private const int NestedSecretsMax = 8;

    // The furthest that a form looks beyond the beginning of a secret to recognize it: the password in a URL, up to its @.
    private const int LookaheadMax = 260;

    // The length of "encryption-", which is the most that a secret's name has before its stem.
    private const int BeforeStemMax = 11;

    // A backreference that ignores case would leave the whole expression to the interpreter, which is many times slower.
    private const string SameQuote = @"(?-i:\k<quote>)";

    // The exceptions are listed, so that an unknown name is masked: MaxTokens, TokenUrl and PasswordLength only describe secrets.
    private const string Token = "token(?!(?<=max[-_.]?((in|out)put[-_.]?)?token)s|[-_.]?ur[il])";
    private const string NoProperty = "(?![-_.]?(endpoint|lifetime|expir(y|ation|es)|timeout|length|enabled))";

    // ${NAME} only says where a secret will come from.
    private const string NoPlaceholder = """(?![ \t]*["']?\$\{\w+\}(["'\s,;@]|$))""";
    private const string FieldEnd = """["']?[ \t]*([;}\]]|,\s*"|,?\r?$)""";
    private const string NoSwitch = $"""(?![ \t]*["']?(true|false){FieldEnd})""";
    private const string NoMeasure = $$"""(?!(?<={{MeasurePattern}}["']?[ \t]*[:=])[ \t]*["']?[0-9]{1,3}{{FieldEnd}})""";
    private const string BeforeField =
        $$"""({{NamePattern}})[\w.-]{0,32}\\?["']?[ \t]*[:=]{{NoPlaceholder}}{{NoSwitch}}{{NoMeasure}}[ \t]*""";

    private const string NoWebPort = @"(?!(?<=https?://[^/]{0,257})\d{1,5}/)";
    private const string BeforeUrlPassword = $$"""://[^/\s:@"]{0,256}:{{NoPlaceholder}}{{NoWebPort}}(?=[^\s"]{1,256}@)""";
    private const string BeforePrivateKey = "-----BEGIN[ A-Z]{0,32}PRIVATE KEY[ A-Z]{0,8}-----";
    private const string BeforeBase64Line = @"^[ \t]*(?![0-9a-f]+\r?$)(?=[a-z0-9+/]{64,70}\r?$)";

    // The field has no value, and the quote ends the string around it, as in prompt: "Password:".
    private const string ClosingQuote =
        $$"""(?<= [:=][ \t]* (?<quote>["']) [^"'\n]{1,256} ) {{SameQuote}} (?= [ \t]* (\r?$|[,}\]]) ) (?<secret>)""";

    // The forms of a field's value. One whose end is missing takes the rest of the text.
    // Within another string, a quote is itself escaped. A doubled quote, or one after a backslash, does not end the value.
    private const string Quoted = $$"""
        (?<quote> "{3} | '{3} | ["'`] | \\+" | \\u002[27] | &quot; )
        (?<secret> (?> {{SameQuote}}{2} | (?!{{SameQuote}}) (\\[\s\S]|[\s\S]) )* )
        ( {{SameQuote}} (?<secret> \w[^\s,;"]* ) )?
        """;

    private const string InDoubleQuotes = """[^"\\]*(\\[\s\S][^"\\]*)*""";
    private const string InBrackets =
        $$"""[{\[] (?> "{{InDoubleQuotes}}"? | [^"{}\[\]]+ | (?<open>[{\[]) | (?<-open>[}\]]) )* [}\]]? [^\s,"}\]]*""";

    private const string InOdbcBraces = @"(?<==) \{ (?> [^}]+ | \}\} )* \}?";
    private const string HereDocument = @"<<[-~]? (?<end>\w+) \r?\n [\s\S]*? ( ^[ \t]* (?-i:\k<end>) \r?$ | \z )";
    private const string OnNextLine = $$"""(//.*|\r)? \n \s* ( {{Quoted}} | (?<secret> {{InBrackets}} | [0-9]+ ) )""";

    // A field that begins its line has all of it, unless it begins a connection string.
    private const string WholeLine = """(?<= ^[ \t-]* (export[ ])? (?!(?-i:Pwd|Password)=) [\w.-]{1,128} [ \t]*[:=][ \t]* )"""
        + $@"(?> \\\r?\n | . )* {DeeperLines}";

    // It ends before the next field of a connection string or of JSON. At the end of its line, it goes on as a block of YAML does.
    private const string Bare = $$"""(?> (?! ;[\w ]{1,40}= | ,[ ]*" | "[ ]*[,}\]] ) . )* ( $ {{DeeperLines}} )?""";
    private const string DeeperLines =
        @"(?<= ^ (?= (?<indent>[ \t]*) (?<item>-[ ])? ) .* ) (?> \s*\n (?-i:\k<indent>) (?(item)[ ]{2}) ([ \t]|-[ ]) .* )*";

    // The format of the text is unknown, so every reading that fits is hidden.
    private const string Unquoted = $"(?= (?<secret>{InOdbcBraces}|{HereDocument})? ) (?= ({OnNextLine})? )"
        + $"(?= (?<secret>{InBrackets})? ) (?<secret>{WholeLine}|{InBrackets}|{Bare})";

    // Every form begins with its line, or shortly before one of these. To try it at each position would take ten times as long.
    private static readonly SearchValues<string> Stems = SearchValues.Create(
        ["pass", "pwd", "secret", "token", "credential", "connection", "key", "dsn", "://", "-----BEGIN", "\n"],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>The value with asterisks for its secrets. It keeps its length and its lines, so positions in it stay valid.</summary>
    public static string Hide(string key, string value)
    {
        if (Switch().IsMatch(value) || (SmallNumber().IsMatch(value) && Measure().IsMatch(key)))
            return value;
        var shown = value.ToCharArray();
        foreach (var secret in Name().IsMatch(key) ? [Range.All] : SecretsIn(value))
        {
            var text = shown.AsSpan(secret);
            foreach (var line in LineText().EnumerateMatches(value.AsSpan(secret)))
                text.Slice(line.Index, line.Length).Fill('*');
        }

        return new string(shown);
    }

    /// <summary>The first characters of what <see cref="Hide"/> returns, at a cost that does not depend on the rest.</summary>
    public static string HideStart(string key, string value, int length)
    {
        var start = value[..Math.Min(value.Length, length)];
        return Name().IsMatch(key) || StartOfContent().IsMatch(start)
            ? Hide(key, value[..Math.Min(value.Length, length + LookaheadMax)])[..start.Length]
            : start;
    }

    /// <summary>Whether a text has the name of a secret anywhere, or something that has the form of one.</summary>
    public static bool IsMentionedIn(string text) => Name().IsMatch(text) || FindContent(text, 0).Success;

    /// <summary>The key without a folder that only mentions a secret, as <c>token-service/</c> does, but not <c>secrets/</c>.</summary>
    public static string NameWithin(string folder, string key) =>
        Name().IsMatch(folder) && !FolderOfSecrets().IsMatch(folder) && key.StartsWith(folder, StringComparison.Ordinal)
            ? key[folder.Length..]
            : key;

    /// <summary>The search goes on within each secret, so one whose end was misjudged cannot swallow the name of the next.</summary>
    private static IEnumerable<Range> SecretsIn(string value)
    {
        var openEnds = new List<int>();
        var found = FindContent(value, 0);
        while (found.Success)
        {
            var readings = found.Groups["secret"].Captures;
            var start = readings.Min(reading => reading.Index);
            openEnds.RemoveAll(end => end <= start);
            openEnds.Add(readings.Max(reading => reading.Index + reading.Length));
            if (openEnds.Count > NestedSecretsMax)
            {
                yield return start..;
                yield break;
            }

            foreach (Capture reading in readings)
                yield return reading.Index..(reading.Index + reading.Length);
            found = FindContent(value, Math.Max(start, found.Index + 1));
        }
    }

    private static Match FindContent(string value, int start)
    {
        for (var at = start; ;)
        {
            var found = Content().Match(value, at);
            if (found.Success || value.AsSpan(at).IndexOfAny(Stems) is not (>= 0 and var stem))
                return found;
            at += Math.Max(1, stem - BeforeStemMax);
        }
    }

    [GeneratedRegex(NamePattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Name();

    [GeneratedRegex($"({NamePattern})(s(?![a-z])|[/:])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FolderOfSecrets();

    [GeneratedRegex(
        $$"""
        \G (
          (?-x:{{BeforeField}}) ( {{ClosingQuote}} | {{Quoted}} | {{Unquoted}} )
        | (?-x:{{BeforeUrlPassword}}) (?<secret>[^\s"]{1,256}) (?=@)
        | (?-x:{{BeforePrivateKey}}) (?<secret>[\s\S]*?) (?=-----END|\z)
        | (?-x:{{BeforeBase64Line}}) (?<secret>.*)
        )
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace
        | RegexOptions.ExplicitCapture)]
    private static partial Regex Content();

    /// <summary>Each form of <see cref="Content"/> begins with one of these, also in a text that ends within its secret.</summary>
    [GeneratedRegex(
        $@"{NamePattern}|://|-----BEGIN|^[ \t]*[a-z0-9+/]+\r?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex StartOfContent();

    [GeneratedRegex(@"\A(true|false)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Switch();

    [GeneratedRegex(@"\A[0-9]{1,3}\z")]
    private static partial Regex SmallNumber();

    [GeneratedRegex($"{MeasurePattern}$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Measure();

    [GeneratedRegex(@"[^\s\ufeff][^\r\n]*")]
    private static partial Regex LineText();
}
