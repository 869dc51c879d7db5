using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Writes names and values in two straight columns.</summary>
internal sealed class Fields
{
    private readonly List<(string Name, string Value)> _fields = [];

    /// <summary>Adds a line.</summary>
    public Fields Add(string name, string value)
    {
        _fields.Add((ForeignText.Printable(name), ForeignText.Printable(value)));
        return this;
    }

    public void Write(Terminal terminal)
    {
        int width = _fields.Max(field => field.Name.Length) + 2;
        StringBuilder text = new();
        foreach ((string name, string value) in _fields)
        {
            text.Append(name.PadRight(width)).Append(value).Append('\n');
        }
        Output.Text(terminal, text.ToString());
    }
}
