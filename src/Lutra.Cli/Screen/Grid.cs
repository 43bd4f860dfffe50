namespace Lutra.Cli.Screen;

/// <summary>A cell of the screen. Every character used takes one column.</summary>
internal readonly record struct Cell(char Letter, Style Style)
{
    public static readonly Cell Blank = new(' ', Style.Plain);
}

/// <summary>A grid of cells. Drawing outside of it has no effect.</summary>
internal sealed class Grid
{
    private readonly Cell[] cells;

    public Grid(int width, int height)
    {
        Width = width;
        Height = height;
        cells = new Cell[width * height];
        Array.Fill(cells, Cell.Blank);
    }

    public int Width { get; }

    public int Height { get; }

    public Cell this[int x, int y] => cells[(y * Width) + x];

    public void Put(int x, int y, char letter, Style style)
    {
        if (x >= 0 && x < Width && y >= 0 && y < Height)
            cells[(y * Width) + x] = new Cell(char.IsControl(letter) ? '·' : letter, style);
    }

    /// <summary>Returns the column after the text.</summary>
    public int Write(int x, int y, string text, Style style)
    {
        foreach (var letter in text)
            Put(x++, y, letter, style);
        return x;
    }

    /// <summary>Writes at most <paramref name="width"/> columns of the text.</summary>
    public void Write(int x, int y, int width, string text, Style style) => Write(x, y, text.Length <= width ? text : text[..Math.Max(0, width)], style);

    public void Fill(int x, int y, int width, int height, Cell cell)
    {
        for (var row = y; row < y + height; row++)
        {
            for (var column = x; column < x + width; column++)
                Put(column, row, cell.Letter, cell.Style);
        }
    }

    /// <summary>Draws a frame with rounded corners and clears its inside.</summary>
    public void Box(int x, int y, int width, int height, Style style, bool isBroken = false)
    {
        Fill(x, y, width, height, Cell.Blank);
        var (flat, steep) = isBroken ? ('┄', '┆') : ('─', '│');
        Fill(x + 1, y, width - 2, 1, new Cell(flat, style));
        Fill(x + 1, y + height - 1, width - 2, 1, new Cell(flat, style));
        Fill(x, y + 1, 1, height - 2, new Cell(steep, style));
        Fill(x + width - 1, y + 1, 1, height - 2, new Cell(steep, style));
        Put(x, y, '╭', style);
        Put(x + width - 1, y, '╮', style);
        Put(x, y + height - 1, '╰', style);
        Put(x + width - 1, y + height - 1, '╯', style);
    }

    /// <summary>The text of each row, without styles.</summary>
    public string[] Rows() => [.. Enumerable.Range(0, Height).Select(y => string.Concat(Enumerable.Range(0, Width).Select(x => this[x, y].Letter)).TrimEnd())];
}

/// <summary>Terminal colours by their ANSI codes, so the screen follows the user's theme.</summary>
internal enum Colour : byte
{
    Default = 39,
    Black = 30,
    Red = 31,
    Green = 32,
    Yellow = 33,
    Blue = 34,
    Magenta = 35,
    Cyan = 36,
    Grey = 90,
}

/// <param name="IsSolid">Uses the colour as background.</param>
internal readonly record struct Style(Colour Colour, bool IsBold = false, bool IsSolid = false)
{
    public static readonly Style Plain = new(Colour.Default);
    public static readonly Style Faint = new(Colour.Grey);
    public static readonly Style Bold = new(Colour.Default, IsBold: true);
}
