using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Standard error. Messages quote names and the server's errors, so each passes <see cref="ForeignText"/>.</summary>
internal sealed class MessageWriter(TextWriter inner) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    public override void Write(char value) => inner.Write(ForeignText.Printable(value.ToString(), kept: NewLine));

    public override void Write(string? value) => inner.Write(ForeignText.Printable(value ?? ""));

    public override void WriteLine(string? value) => inner.WriteLine(ForeignText.Printable(value ?? ""));

    public override void Flush() => inner.Flush();

    public override Task WriteLineAsync(string? value) => inner.WriteLineAsync(ForeignText.Printable(value ?? ""));
}
