using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>The encoding of an issuer with its bindings. See <c>docs/formats.md</c>.</summary>
internal static class IssuerRecord
{
    // Only issuers with a subject claim have this format, so that all others stay readable while releases are mixed.
    private const byte WithSubjectClaim = 3;

    public static void Write(ByteWriter target, Issuer issuer)
    {
        var hasSubjectClaim = issuer.Settings.SubjectClaim is not null;
        var fields = issuer.Settings.Fields();
        target.Byte(hasSubjectClaim ? WithSubjectClaim : AuthRecords.There);
        foreach (var field in hasSubjectClaim ? fields : fields[..^1])
            target.Text(field ?? "");
        target.Varint((ulong)issuer.Bindings.Length);
        foreach (var binding in issuer.Bindings)
        {
            target.Byte((byte)binding.Kind);
            target.Text(binding.Value);
            AuthRecords.WriteNames(target, binding.Roles);
        }
    }

    /// <summary>Null if the issuer was deleted. Throws <see cref="FormatException"/> for invalid bytes.</summary>
    public static Issuer? Read(string name, ReadOnlyMemory<byte> bytes)
    {
        if (AuthRecords.IsGone(bytes.Span))
            return null;
        var source = new ByteReader(bytes);
        var format = source.Byte();
        if (format is not (AuthRecords.There or WithSubjectClaim))
            throw new FormatException("unsupported format of an issuer record");
        var settings = new IssuerSettings(
            Text(ref source) ?? "", Text(ref source), Text(ref source), Text(ref source), Text(ref source), Text(ref source),
            Text(ref source), format == WithSubjectClaim ? Text(ref source) ?? "" : null);
        var bindings = ImmutableArray.CreateBuilder<Binding>(source.Count(itemBytesMin: 4, KeyspaceLimits.BindingsOfIssuerMax));
        while (bindings.Count < bindings.Capacity)
        {
            var (kind, value) = ((BindingKind)source.Byte(), Text(ref source) ?? "");
            bindings.Add(new Binding(kind, value, AuthRecords.ReadNames(ref source, KeyspaceLimits.RolesOfUserMax)));
        }

        source.ExpectEnd();
        var issuer = new Issuer(name, settings, bindings.MoveToImmutable());
        return IssuerRules.Check(issuer) is { } refusal ? throw new FormatException(refusal.Message) : issuer;
    }

    private static string? Text(ref ByteReader source) => AuthRecords.ReadText(source.Bytes().Span) is { Length: > 0 } text ? text : null;
}
