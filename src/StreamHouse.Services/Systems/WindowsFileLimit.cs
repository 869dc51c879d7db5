namespace StreamHouse.Services.Systems;

/// <summary>Windows. A process may have millions of handles, so the settings alone limit the connections.</summary>
internal sealed class WindowsFileLimit : FileLimit
{
    public override long Max => long.MaxValue;

    public override int Open => 0;
}
