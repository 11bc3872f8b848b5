/taier/conf: ""
/taier/conf/timeout: '6'
