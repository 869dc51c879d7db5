using Grpc.Core;

namespace StreamHouse.Rpc.V1;

// See Methods.cs.
public static partial class RecordService
{
    internal static Method<SearchRecordsRequest, SearchRecordsResponse> Search => __Method_Search;
    internal static Method<LookupRecordsRequest, LookupRecordsResponse> Lookup => __Method_Lookup;
    internal static Method<ReplayRecordsRequest, ReplayRecordsResponse> Replay => __Method_Replay;
    internal static Method<GetRecordRulesRequest, RecordRulesResponse> GetRules => __Method_GetRules;
    internal static Method<SetRecordSchemaRequest, RecordRulesResponse> SetSchema => __Method_SetSchema;
    internal static Method<SetRecordMasksRequest, RecordRulesResponse> SetMasks => __Method_SetMasks;
}
