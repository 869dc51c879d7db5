using MudBlazor;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Every text field of the console. It cuts nothing. fields.js refuses a text that is too long for the connection.</summary>
public sealed class TextBox : MudTextField<string>
{
    /// <summary>Sets the defaults.</summary>
    public TextBox() => (MaxLength, Variant, Margin) = (int.MaxValue, Variant.Outlined, Margin.Dense);
}
