using System.Xml;
using System.Xml.Linq;
using Lutra.Recipes.Views;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Lutra.Extensions.Hosting.DataProtection;

/// <summary>Keeps the key ring of ASP.NET Core's data protection in a store, one element per key.</summary>
internal sealed class LutraXmlRepository(ILutraClient store, string prefix, KeyRingPreload preload, KeyManagementOptions options)
    : IXmlRepository
{
    private static readonly TimeSpan PreloadTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly XmlReaderSettings NoDtd = new() { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };

    private readonly RangeOperation ring = Do.GetPrefix(prefix);
    private volatile bool wasEmpty;

    public IReadOnlyCollection<XElement> GetAllElements()
    {
        using var timeout = new CancellationTokenSource(preload.TryTake() ? PreloadTimeout : Timeout.InfiniteTimeSpan);
        try
        {
            var found = Blocking.Run(() => ReadAsync(timeout.Token)).KeyValues;
            wasEmpty = found.IsEmpty;
            return [.. found.Select(Read)];
        }
        catch (OperationCanceledException)
        {
            throw new LutraException(LutraError.Unavailable, "The store is not ready yet. The key ring will be read at its first use.");
        }
    }

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var xml = element.ToString(SaveOptions.DisableFormatting);
        // Friendly names need not be unique, and an element must never replace another.
        var unique = prefix + Guid.NewGuid();
        var name = string.IsNullOrEmpty(friendlyName) ? unique : prefix + friendlyName;

        // Data protection generates a key when it finds none, and then reads the ring again. If replicas do so at once, only one key may be
        // stored: the first replica would not learn of the others for a day.
        var isFirstKey = wasEmpty && options.AutoGenerateKeys
            && (DateTimeOffset?)element.Element("activationDate") <= DateTimeOffset.UtcNow;
        var write = isFirstKey
            ? store.Transaction().If(new Compare(ring.Range, CompareTarget.CreateRevision, CompareResult.Equal)).Then(Do.Put(name, xml))
            : store.Transaction().If(When.Missing(name)).Then(Do.Put(name, xml)).Else(Do.Put(unique, xml));
        Blocking.Run(() => write.RunAsync());
        wasEmpty = false;
    }

    private async ValueTask<RangeResult> ReadAsync(CancellationToken cancellationToken)
    {
        var best = await store.BestReadOptionsAsync(ring.Range, cancellationToken).ConfigureAwait(false);
        return await store.RangeAsync(ring, best, cancellationToken).ConfigureAwait(false);
    }

    private static XElement Read(KeyValue found)
    {
        try
        {
            using var reader = XmlReader.Create(new StringReader(found.Text()), NoDtd);
            return XElement.Load(reader);
        }
        catch (XmlException invalid)
        {
            // It is not skipped, because it may be a damaged revocation.
            throw new XmlException($"The key '{found.KeyText()}' in the key ring is not XML. Restore it, or delete it.", invalid);
        }
    }
}
