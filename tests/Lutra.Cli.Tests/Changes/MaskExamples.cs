namespace Lutra.Cli.Tests.Changes;

/// <summary>What the command line and the console mask. The secrets of a value are between « and ».</summary>
internal static class MaskExamples
{
    public static readonly (string Key, string Marked)[] All =
    [
        ("shop/Db/Password", "«a b»"),
        ("shop/ConnectionStrings/Main", "«one»\r\n  «two»"),
        ("shop/SMTP_PASS", "«a»"),
        ("tls/server.key", "\ufeff«a»"),
        ("shop/compass", "north"),
        ("shop/PasswordPolicy/RequireDigit", "False"),
        ("shop/Token/TtlMinutes", "999"),
        ("shop/Token/TtlMinutes", "«1000»"),
        ("shop/Password/Account", "«123»"),
        ("shop/SessionTimeoutPassword", "«123»"),
        ("shop/Password", "«true1»"),
        ("json", """{"PasswordRequired":true,"TokenDays":30,"token":«30»,"password":"«truest»"}"""),
        ("env", "USE_TOKEN=false\r\nPASSWORD_RETRIES=3\r\nPASSWORD=«true,x»"),
        ("shop/cache_key/size", "1"),
        ("env", "SMTP_PASS=«a;b#c»\r\nSECRET_KEY_BASE=«a b»\r\nSTRIPE_KEY=«a\"b»\r\nPORT=1"),
        ("env", "export SENTRY_DSN='«a»\n«b»'\nCREDENTIALS=\"«a»\n«b»\"\nPORT=1"),
        ("env", "PASS=«[a]b»\nPORT=1"),
        ("env", "BYPASS=on\nKEYBOARD=us\nkey: 1"),
        ("json", """{"apiKey":"«a\"b»","token":«5»,"pool":1}"""),
        ("json", """{"Secrets":«{"a":["}"],"b":"c"}»,"pool":1}"""),
        ("json", """{"Db":"Pwd=«abc»","pool":1}"""),
        ("text", "Pwd=«abc»;Max Pool=1"),
        ("text", "amqp://shop:«a@bc»@mq/1"),
        ("text", "http://shop:8080/a"),
        ("yaml", "db:\n  password: «|»\n    «one»\n\n    «two»\n  port: 1"),
        ("yaml", "tokens:\r\n«- a»\r\n«- b»\r\nport: 1"),
        ("yaml", "- token: «a»\n  host: b\n- TOKEN=«c»\n- PORT=1"),
        ("yaml", "password: ${DB_PASSWORD}\ntoken: \"${TOKEN}\"\nurl: amqp://shop:${PW}@mq"),
        ("yaml", "password: «${DB_PASSWORD:-a}»\nport: 1"),
        ("env", "DB=\"Server=db;Password=\"\nPORT=1\nSMTP_PASSWORD=\"«hunter2»\""),
        ("yaml", "prompt: \"Password:\"\nport: 1\ntoken: \"«a»\""),
        ("yaml", "prompt: 'Password: '\r\nport: 1\r\ntoken: '«a''b»'"),
        ("text", "ask \"Password:\" «first»\n«token=»\"«a b»\"\nport: 1"),
        ("json", """{"Db":"Pwd=","pool":1,"token":"«,a»","secret":"«}»"}"""),
        ("env", "PASSWORD=\"\n«a»\n\"\nTOKEN=\"\"\nPORT=1"),
        ("env", "DB_PASSWORD=«ab;c=1»\nTOKEN=«[a] b»\nSECRET=«a\\»\n«b»\nPORT=1"),
        ("toml", "password = \"\"\"\n«a\"b»\n\"\"\"\ntoken = '''\n«it's»\n'''\nport = 1"),
        ("hcl", "token = «<<END»\n«a»\n«END»\nport = 1"),
        ("json", "{\n\"ConnectionStrings\":\r\n«{»\n«\"Main\": \"a\"»\n«}»,\n\"Token\":\n\"«a»\",\n\"pool\": 1}"),
        ("yaml", "secrets:\n  «\"a\": b»\n  «\"c\": d»\nport: 1"),
        ("json", """{"Db":"Password=\"«ab;c=1»\";Pool=1","Old":"Pwd=\u0022«a;b=1»\u0022"}"""),
        ("xml", """<add value="Password=&quot;«ab;c=1»&quot;;Pool=1"/>"""),
        ("text", "Server=db;Password=\"«a\"\"b;c=1»\";Pool=1"),
        ("text", "Server=db;pwd=«{a}}b;c=1}»;Pool=1"),
        ("text", "postgres://app:«ab/cd»@db/1"),
        ("text", "https://registry:4873/@shop/cart"),
        ("llm/MaxTokens", "1000"),
        ("auth/TokenUrl", "https://login/oauth"),
        ("cors/AllowCredentials", "true"),
        ("shop/AdminTokens", "«a»"),
        ("json", """{"max_tokens":5,"TokenLifetime":60,"PasswordLength":8}"""),
        ("pem", "-----BEGIN RSA PRIVATE KEY-----\n«MIIE»\n«ab==»\n-----END RSA PRIVATE KEY-----\nport: 1"),
        ("pem", "-----BEGIN PRIVATE KEY-----\n«MIIE»\n«cut off»"),
        ("pem", "  «MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQAAAAAAAAAAAAAA»\n1"),
        ("digest", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
    ];

    public static string ValueOf(string marked) => string.Concat(marked.Split('«', '»'));

    public static string Masked(string marked) =>
        string.Concat(marked.Split('«', '»').Select((part, index) => index % 2 == 0 ? part : new string('*', part.Length)));
}
