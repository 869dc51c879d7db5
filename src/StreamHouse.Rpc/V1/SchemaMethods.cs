using Grpc.Core;

namespace StreamHouse.Rpc.V1;

public static partial class SchemaService
{
    internal static Method<ListSubjectsRequest, ListSubjectsResponse> ListSubjects => __Method_ListSubjects;
    internal static Method<DescribeSubjectRequest, DescribeSubjectResponse> DescribeSubject => __Method_DescribeSubject;
    internal static Method<GetSchemaRequest, GetSchemaResponse> GetSchema => __Method_GetSchema;
    internal static Method<LookupSchemaRequest, LookupSchemaResponse> LookupSchema => __Method_LookupSchema;
    internal static Method<RegisterSchemaRequest, RegisterSchemaResponse> RegisterSchema => __Method_RegisterSchema;
    internal static Method<ImportSchemaRequest, ImportSchemaResponse> ImportSchema => __Method_ImportSchema;
    internal static Method<CheckSchemaRequest, CheckSchemaResponse> CheckSchema => __Method_CheckSchema;
    internal static Method<TrySchemaRequest, TrySchemaResponse> TrySchema => __Method_TrySchema;
    internal static Method<DiffSchemasRequest, DiffSchemasResponse> DiffSchemas => __Method_DiffSchemas;
    internal static Method<DeleteSchemaRequest, DeleteSchemaResponse> DeleteSchema => __Method_DeleteSchema;
    internal static Method<ConfigureSchemasRequest, ConfigureSchemasResponse> ConfigureSchemas => __Method_ConfigureSchemas;
    internal static Method<EncodePayloadsRequest, EncodePayloadsResponse> EncodePayloads => __Method_EncodePayloads;
    internal static Method<DecodePayloadsRequest, DecodePayloadsResponse> DecodePayloads => __Method_DecodePayloads;
}
