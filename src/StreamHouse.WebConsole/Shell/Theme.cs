using System.Text;
using MudBlazor;

namespace StreamHouse.WebConsole.Shell;

/// <summary>
/// The colours and the type of the console. They become variables in the style sheet, so the browser switches between light and dark by itself.
/// All colours of text have a contrast of at least 4.5 to their backgrounds.
/// </summary>
internal static class Theme
{
    private static readonly string[] Fonts = ["Inter", "system-ui", "-apple-system", "Segoe UI", "Roboto", "sans-serif"];

    public static string ToCss()
    {
        MudTheme theme = new()
        {
            PaletteLight = Fill(
                new PaletteLight(), page: "#f6f7f9", surface: "#ffffff", subtle: "#f0f2f5", line: "#e1e4ea", field: "#8a92a0", text: "#171c26",
                muted: "#586173", accent: "#2456d6", good: "#13733f", warning: "#8f5400", bad: "#c0271f", onColour: "#ffffff"),
            PaletteDark = Fill(
                new PaletteDark(), page: "#0e1117", surface: "#161a22", subtle: "#1e232d", line: "#2a303c", field: "#687184", text: "#e6e9ef",
                muted: "#9da6b7", accent: "#82a8ff", good: "#5fcf90", warning: "#e9b455", bad: "#ff8d85", onColour: "#0e1117"),
            LayoutProperties = new LayoutProperties { DefaultBorderRadius = "6px" },
        };
        Typography type = theme.Typography;
        Set(".875rem", "400", type.Default, type.Body1, type.Subtitle1);
        Set(".8125rem", "400", type.Body2);
        Set(".8125rem", "500", type.Button, type.Subtitle2);
        Set(".75rem", "400", type.Caption, type.Overline);
        Set("1.375rem", "600", type.H1, type.H2, type.H3, type.H4);
        Set("1rem", "600", type.H5, type.H6);
        type.Button.TextTransform = "none";
        string light = new Variables().Of(theme);
        theme.PaletteLight = theme.PaletteDark;
        return $":root{{{light}}}\n:root[data-theme=dark]{{{new Variables().Of(theme)}}}";
    }

    private static void Set(string size, string weight, params BaseTypography[] styles)
    {
        foreach (BaseTypography style in styles)
        {
            (style.FontFamily, style.FontSize, style.FontWeight, style.LineHeight, style.LetterSpacing) = (Fonts, size, weight, "1.45", "normal");
        }
    }

    private static T Fill<T>(
        T palette, string page, string surface, string subtle, string line, string field, string text, string muted, string accent, string good,
        string warning, string bad, string onColour)
        where T : Palette
    {
        (palette.Background, palette.Surface) = (page, surface);
        palette.BackgroundGray = palette.TableHover = palette.TableStriped = subtle;
        palette.LinesDefault = palette.TableLines = palette.Divider = line;
        (palette.LinesInputs, palette.TextPrimary) = (field, text);
        palette.TextSecondary = palette.ActionDefault = palette.Secondary = muted;
        palette.Primary = palette.Info = accent;
        (palette.Success, palette.Warning, palette.Error) = (good, warning, bad);
        palette.PrimaryContrastText = palette.SecondaryContrastText = palette.InfoContrastText = onColour;
        palette.SuccessContrastText = palette.WarningContrastText = palette.ErrorContrastText = onColour;
        return palette;
    }

    /// <summary>Lets MudBlazor write its variables. As a component it would send them only after the page has connected.</summary>
    private sealed class Variables : MudThemeProvider
    {
        public string Of(MudTheme theme)
        {
            Theme = theme;
            OnInitialized();
            StringBuilder css = new();
            GenerateTheme(css);
            return css.ToString();
        }
    }
}
