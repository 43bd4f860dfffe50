using System.Collections.Immutable;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Auth;

/// <summary>The encoding of an issuer with its bindings. See <c>docs/formats.md</c>.</summary>
internal static class IssuerRecord
{
    public static void Write(ByteWriter target, Issuer issuer)
    {
        target.Byte(AuthRecords.There);
        foreach (var field in issuer.Settings.Fields())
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
        if (source.Byte() != AuthRecords.There)
            throw new FormatException("unsupported format of an issuer record");
        var settings = new IssuerSettings(
            Text(ref source) ?? "", Text(ref source), Text(ref source), Text(ref source), Text(ref source), Text(ref source),
            Text(ref source));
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
