namespace StreamHouse.Client;

/// <summary>A change that breaks compatibility, or that alters the meaning of values.</summary>
/// <param name="Rule">Such as TYPE_MISMATCH.</param>
/// <param name="Path">The place in the schema.</param>
/// <param name="Description">What is wrong.</param>
/// <param name="Version">The version that the schema was compared with.</param>
/// <param name="IsForward">False: the new schema cannot read that version's records. True: that version cannot read the new schema's records.</param>
public sealed record SchemaFaultInfo(string Rule, string Path, string Description, int Version, bool IsForward);

/// <summary>The comparison of a schema with the versions of a subject.</summary>
/// <param name="Compatibility">The level that was applied.</param>
/// <param name="Compared">The number of versions that the schema was compared with.</param>
/// <param name="Faults">The changes that break the level.</param>
/// <param name="Warnings">Compatible changes that alter the meaning of values, such as another logical type.</param>
public sealed record SchemaCheckInfo(
    string Compatibility, int Compared, IReadOnlyList<SchemaFaultInfo> Faults, IReadOnlyList<SchemaFaultInfo> Warnings)
{
    /// <summary>Whether there is no fault.</summary>
    public bool IsCompatible => Faults.Count == 0;
}

/// <summary>The records of a trial that were written with one schema.</summary>
/// <param name="Id">The schema's id. Null for the records that name no registered schema.</param>
/// <param name="Subject">A subject that has the schema, preferably the topic's own. Null if the user may read none.</param>
/// <param name="Version">The version in that subject, or null.</param>
/// <param name="Records">The number of records.</param>
/// <param name="Unreadable">The number of them that the new schema cannot read.</param>
/// <param name="NewestTimestampMs">The newest record's time in milliseconds since 1970, or -1. Producers can set any number.</param>
public sealed record WrittenSchemaInfo(int? Id, string? Subject, int? Version, long Records, long Unreadable, long NewestTimestampMs);

/// <summary>A record that a schema cannot read.</summary>
/// <param name="Position">The partition and the offset.</param>
/// <param name="SchemaId">The id that the record names, or null.</param>
/// <param name="Field">Such as <c>$.items[2].price</c>. It can be empty.</param>
/// <param name="Problem">What is wrong.</param>
public sealed record UnreadableRecordInfo(RecordPosition Position, int? SchemaId, string Field, string Problem);

/// <summary>The outcome of reading stored records with a schema.</summary>
/// <param name="Records">The records that were read. Null keys or values do not count.</param>
/// <param name="Unreadable">The number of them that the schema cannot read.</param>
/// <param name="Written">The schemas of the records, the most recently written first.</param>
/// <param name="Examples">At most 20 unreadable records.</param>
/// <param name="IsComplete">Whether all records of the topic were read.</param>
public sealed record SchemaTrialInfo(
    long Records, long Unreadable, IReadOnlyList<WrittenSchemaInfo> Written, IReadOnlyList<UnreadableRecordInfo> Examples, bool IsComplete);

/// <summary>A line of a <see cref="SchemaDiffInfo"/>.</summary>
/// <param name="Sign">'+' for an added line, '-' for a removed one, and a space for an unchanged one.</param>
/// <param name="Text">The line.</param>
public sealed record SchemaLineInfo(char Sign, string Text);

/// <summary>The differences between two versions of a subject.</summary>
/// <param name="From">The first version.</param>
/// <param name="To">The second version.</param>
/// <param name="Lines">All lines of both versions, indented for reading.</param>
/// <param name="Faults">The faults in both directions, whatever the subject's level is.</param>
/// <param name="Warnings">Compatible changes that alter the meaning of values.</param>
public sealed record SchemaDiffInfo(
    int From, int To, IReadOnlyList<SchemaLineInfo> Lines, IReadOnlyList<SchemaFaultInfo> Faults, IReadOnlyList<SchemaFaultInfo> Warnings);
