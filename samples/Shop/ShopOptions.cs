namespace Shop;

/// <summary>The settings that can change while the shop runs.</summary>
internal sealed class ShopOptions
{
    public int MaxPrice { get; set; } = 100;
}
