namespace StreamHouse.Broker.Diagnostics;

/// <summary>A kind of call to the metadata store.</summary>
public enum MetadataOperation
{
    /// <summary>The call changes nothing.</summary>
    Read,

    /// <summary>The call commits a change.</summary>
    Write,
}
